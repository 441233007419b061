using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.World;

/// <summary>
/// A data directory whose accesses take simulated time, so that a crash can lose or tear a write. The files are real, and in memory where the system offers
/// that, so the library's own code reads and writes them.
/// </summary>
internal sealed class SimulatedDisk(SeededRandom random)
{
    private const int LongestWriteMilliseconds = 4;

    private readonly List<string> _writing = [];

    public string Folder { get; } = Path.Combine(Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(), $"gossip-world-{Guid.NewGuid():N}");

    /// <summary>How long an existing lock store takes to open, as a large one does.</summary>
    public TimeSpan OpeningTime { get; set; }

    /// <summary>How much longer than usual each write takes.</summary>
    public TimeSpan FlushTime { get; set; }

    public bool IsWriting => _writing.Count > 0;

    /// <summary>The identity file of the table's store, or null.</summary>
    public ReplicaIdentity? Identity => StorageDirectory.PeekIdentity(Folder);

    public async Task WaitAsync(string store, bool isOpening, TimeProvider time, CancellationToken crashed)
    {
        if (isOpening)
        {
            await Task.Delay(store != Folder && Directory.Exists(store) ? OpeningTime : TimeSpan.Zero, time, crashed);
            return;
        }

        _writing.Add(store);
        await Task.Delay(FlushTime + TimeSpan.FromMilliseconds(1 + random.Next(LongestWriteMilliseconds)), time, crashed);
        _writing.Remove(store);
    }

    /// <summary>Leaves a part of each write that a crash has interrupted. Call it when the process has closed its files.</summary>
    public void TearWrites()
    {
        foreach (var log in _writing.Distinct().SelectMany(static store => Directory.GetFiles(store, "log-*")))
        {
            var (bytes, end, next) = (File.ReadAllBytes(log), 0, 0L);
            while (LogFrame.TryRead(bytes.AsSpan(end), out var sequence, out var payload))
            {
                (end, next) = (end + LogFrame.HeaderSize + payload.Length, sequence + 1);
            }

            var frame = LogFrame.Encode(next, WireEncoding.Encode<AcceptorRecord[]>([new PromiseRecord(default)], RecordFormat.WriteRecords));
            File.WriteAllBytes(log, [.. bytes[..end], .. frame[..random.Next(frame.Length)]]);
        }

        _writing.Clear();
    }

    /// <summary>Flips a bit in an acknowledged write of a closed log. Returns the folder of its store, or null if no log has such a write.</summary>
    public string? DamageLog(SearchOption stores = SearchOption.AllDirectories)
    {
        var logs = (Directory.Exists(Folder) ? Directory.GetFiles(Folder, "log-*", stores) : [])
            .Where(static log => !log.Contains("damaged-", StringComparison.Ordinal) && LogFrame.TryRead(File.ReadAllBytes(log), out _, out _))
            .Order(StringComparer.Ordinal).ToList();
        if (logs.Count == 0)
        {
            return null;
        }

        var path = logs[random.Next(logs.Count)];
        var bytes = File.ReadAllBytes(path);
        bytes[LogFrame.HeaderSize] ^= 1;
        File.WriteAllBytes(path, bytes);
        return Path.GetDirectoryName(path);
    }

    /// <summary>Copies the files as they are now, as a snapshot of the machine does.</summary>
    public void CopyTo(SimulatedDisk copy, string pattern = "*")
    {
        if (!Directory.Exists(Folder))
        {
            return; // no node has used this disk yet
        }

        foreach (var file in Directory.GetFiles(Folder, pattern, SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy.Folder, Path.GetRelativePath(Folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.WriteAllBytes(target, new FileInfo(file).Length == 0 ? [] : File.ReadAllBytes(file)); // the locked files are empty
        }
    }

    public void Delete()
    {
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }
}
