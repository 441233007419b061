using System.Diagnostics;
using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Simulation;
using Gossip.Swim;
using Gossip.Tests;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests a node that gets little CPU time, the case of the Lifeguard paper. <c>GOSSIP_STARVED</c> sets the duration.</summary>
[Real]
public sealed class StarvedTests(NodeImage image) : ContainerTest(image)
{
    private const string Option = "GOSSIP_STARVED";
    private const int Nodes = 5;
    private const double Share = 0.1;

    [Fact]
    [Full]
    public async Task Starved_node_causes_no_false_death_and_hides_no_real_one()
    {
        var time = TimeOption.Read(Option, usual: TimeSpan.FromSeconds(30));
        var cluster = await StartAsync(Nodes);
        var (starved, victim, others) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes.Skip(2).ToArray());
        await starved.LimitProcessorAsync(Share, Token);
        await TableUse.BeginAsync(cluster.Nodes.Except([starved]));
        await Task.Delay(time, Token);
        foreach (var node in cluster.Nodes)
        {
            Assert.Empty((await node.TryReportAsync(Token))!.Deaths);
        }

        var begun = Stopwatch.GetTimestamp();
        await victim.KillAsync(Token);
        await ContainerCluster.AwaitAsync(others, static report => report.Deaths.Length > 0);
        var times = new List<TimeSpan>();
        foreach (var node in others)
        {
            var death = Assert.Single((await node.TryReportAsync(Token))!.Deaths);
            Assert.Equal(victim.Name, death.Name);
            times.Add(Stopwatch.GetElapsedTime(begun, death.At));
        }

        TestContext.Current.SendDiagnosticMessage(
            $"killed beside a starved node: dead at each other node after {string.Join(", ", times.Select(static time => $"{time.TotalSeconds:0.00}"))} s; "
            + $"computed bound {ProtocolTiming.Lan.DetectionBound(Nodes).TotalSeconds:0.0} s");
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }
}
