using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>Fixed seeds need the same excuses in each run. So any other count shows a change of behaviour, which chance cannot hide.</summary>
internal static partial class PinnedExcuses
{
    private const string Pins = "test/Gossip.Tests/Simulation/excuses.txt";

    [GeneratedRegex(@"^\d+ of \d+ (excused|at a limit): ", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Count { get; }

    public static void Check(string command, string[] output)
    {
        var prefix = $"{command} | ";
        var pinned = File.ReadLines(Path.Combine(RepositoryFile.Folder, Pins)).Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        var counted = output.Where(static line => Count.IsMatch(line)).Select(line => prefix + line.TrimEnd()).ToList();

        Assert.True(
            pinned.SequenceEqual(counted, StringComparer.Ordinal),
            $"The excuses differ from {Pins}. If the change explains that, replace\n{string.Join('\n', pinned)}\nby\n{string.Join('\n', counted)}\n");
    }
}
