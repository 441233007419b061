using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Architecture;

/// <summary>A pump counts its time from its own start, and the node's clock from another origin. No module may have instants of both.</summary>
public sealed partial class ClockTests
{
    private static readonly string[] ModulesWithPumps = ["Swim", "Paxos", "Runtime", "PaxosHost", "Tables", "Silos", "Operations", "Coordination"];

    [Fact]
    public void Module_with_a_pump_reads_no_instant_from_the_clock_of_its_node()
    {
        var readers = FindModules(NodeTime());

        Assert.Contains("Messaging", readers);
        Assert.Empty(readers.Intersect(ModulesWithPumps));
    }

    [Fact]
    public void Other_modules_get_no_time_of_a_pump()
    {
        var readers = FindModules(PumpTime());

        Assert.Contains("PaxosHost", readers);
        Assert.Empty(readers.Except(ModulesWithPumps).Except(["Primitives"]));
    }

    private static HashSet<string> FindModules(Regex code)
    {
        var core = Path.Combine(RepositoryFile.Folder, "src", "Gossip");
        return Directory.GetFiles(core, "*.cs", SearchOption.AllDirectories)
            .Where(file => code.IsMatch(File.ReadAllText(file)))
            .Select(file => CoreFolder.Of(Path.GetRelativePath(core, file)).Module)
            .Where(static module => module is not ("bin" or "obj"))
            .ToHashSet(StringComparer.Ordinal);
    }

    [GeneratedRegex(@"\.GetInstant\(|([tT]ime|TimeProvider|System)\.Since\(", RegexOptions.ExplicitCapture)]
    private static partial Regex NodeTime();

    [GeneratedRegex(@"\b(PumpClock|Moment|PaxosPump|[pP]ump\.(Now|Clock)|[nN]ow\.Time)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex PumpTime();
}
