using System.Globalization;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Measures how long the threads of some processes were ready to run, while other threads had the processors. Linux counts this exactly: see "schedstat" in
/// the documentation of its scheduler. On other systems, the time is zero.
/// </summary>
internal sealed class ProcessorWait(int[] processes)
{
    private readonly Dictionary<string, long> _start = Read(processes);

    /// <summary>Gets the time of the thread that has waited longest since this object was created.</summary>
    public TimeSpan Longest =>
        TimeSpan.FromMicroseconds(Read(processes).Select(thread => thread.Value - _start.GetValueOrDefault(thread.Key)).DefaultIfEmpty().Max() / 1000);

    /// <summary>Reads the nanoseconds of each thread.</summary>
    private static Dictionary<string, long> Read(int[] processes)
    {
        Dictionary<string, long> waits = [];
        foreach (var thread in processes.Select(static process => $"/proc/{process}/task").Where(Directory.Exists).SelectMany(Directory.EnumerateDirectories))
        {
            try
            {
                waits[thread] = long.Parse(File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ')[1], CultureInfo.InvariantCulture);
            }
            catch (IOException)
            {
                // The thread has ended.
            }
        }

        return waits;
    }
}
