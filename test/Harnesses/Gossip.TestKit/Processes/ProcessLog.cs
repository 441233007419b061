using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>
/// The output of a process, in <c>artifacts/test-results/logs/CLASS.METHOD</c> until that test runs again. Each line is written at once, so that a test
/// which hangs or crashes leaves its logs too.
/// </summary>
/// <param name="name">The end of the file's name.</param>
/// <param name="folder">An existing folder, in place of the test's.</param>
internal sealed class ProcessLog(string name, string? folder = null)
{
    private static readonly ConcurrentDictionary<string, Lazy<string>> Folders = new(StringComparer.Ordinal);
    private static int _count;

    private readonly string _path = Path.Combine(
        folder ?? Folder, string.Create(CultureInfo.InvariantCulture, $"{Interlocked.Increment(ref _count):000}-{name}.log"));
    private readonly Lock _gate = new();

    /// <summary>The folder of the running test. Fixtures and the children of tests have one for their process.</summary>
    public static string Folder => Folders.GetOrAdd(
        TestContext.Current is { TestClass: { } type, TestMethod: { } method }
            ? $"{type.TestClassName}.{method.MethodName}"
            : $"process-{Environment.ProcessId}",
        static test => new(() => CreateEmpty(Path.Combine(RepositoryFile.Folder, "artifacts", "test-results", "logs", test)))).Value;

    public void Add(string line)
    {
        lock (_gate)
        {
            File.AppendAllText(_path, string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:HH:mm:ss.fff} {line}\n"));
        }
    }

    private static string CreateEmpty(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        return Directory.CreateDirectory(folder).FullName;
    }
}
