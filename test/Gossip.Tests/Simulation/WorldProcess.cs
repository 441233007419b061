using System.Globalization;
using System.Text;
using Gossip.Tests.Wire;

namespace Gossip.Tests.Simulation;

/// <summary>
/// Runs <c>test/Harnesses/Gossip.World</c>, which needs a thread pool for itself.
/// The tests of a class share it, because compiling its code takes as long as most scenarios.
/// </summary>
public sealed class WorldProcess : IAsyncDisposable
{
    private const string End = "exit ";

    private TestProcess? _process;

    public static async Task<(int ExitCode, string Output)> RunAloneAsync(string arguments)
    {
        await using var world = new WorldProcess();
        return await world.RunAsync(arguments);
    }

    public async Task<(int ExitCode, string Output)> RunAsync(string arguments)
    {
        var tests = Path.Combine(RepositoryFile.Folder, "test");
        var built = Path.GetRelativePath(Path.Combine(tests, "Gossip.Tests"), AppContext.BaseDirectory);
        _process ??= TestProcess.Start("dotnet", "exec", Path.Combine(tests, "Harnesses", "Gossip.World", built, "Gossip.World.dll"), "-");
        await _process.WriteLineAsync(arguments);
        var output = new StringBuilder();
        while (true)
        {
            var line = await _process.ReadLineAsync(Timeout.InfiniteTimeSpan);
            if (line.StartsWith(End, StringComparison.Ordinal))
            {
                return (int.Parse(line[End.Length..], CultureInfo.InvariantCulture), output.ToString());
            }

            output.Append(line).Append('\n');
        }
    }

    public ValueTask DisposeAsync() => _process?.DisposeAsync() ?? default;
}
