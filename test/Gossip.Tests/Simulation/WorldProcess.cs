using System.Diagnostics;
using Gossip.Tests.Wire;

namespace Gossip.Tests.Simulation;

/// <summary>Runs <c>test/Gossip.World</c>, which needs a thread pool for itself.</summary>
internal static class WorldProcess
{
    public static async Task<(int ExitCode, string Output)> RunAsync(string arguments)
    {
        var tests = Path.Combine(RepositoryFile.Folder, "test");
        var built = Path.GetRelativePath(Path.Combine(tests, "Gossip.Tests"), AppContext.BaseDirectory);
        var start = new ProcessStartInfo(
            "dotnet", ["exec", Path.Combine(tests, "Gossip.World", built, "Gossip.World.dll"), .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: Timeout.InfiniteTimeSpan);
        return (exitCode, output + errors);
    }
}
