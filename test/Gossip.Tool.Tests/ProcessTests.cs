using System.Diagnostics;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The tool as a process of its own, with options in the environment.</summary>
[Real]
public sealed class ProcessTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    [Fact]
    public async Task Tool_reads_variables_and_completes_a_line()
    {
        Assert.Contains(cluster.Second.View.Local.Name, await RunAsync("members", "--tag", "worker"), StringComparison.Ordinal);
        Assert.Equal("members", (await RunAsync("complete", "10", "gossip mem")).Trim());
    }

    /// <summary>Only another process shows that names travel: in this one, each node's own view knows its name.</summary>
    [Fact]
    public async Task Tool_prints_and_accepts_the_names_of_members()
    {
        var options =
            new GossipOptions { ClusterName = cluster.Name, NodeId = "web-1", BindAddress = "127.0.0.1:0", Seeds = { cluster.Seed }, Tags = { "named" } };
        await using var named = await GossipNode.StartAsync(options, cancellationToken: TestContext.Current.CancellationToken).InTime();
        await Awaiting.UntilAsync(() => cluster.First.View.FindByName("web-1") is not null);

        var members = await RunAsync("members");

        Assert.Matches(@"(?m)^web-1 .* named", members);
        Assert.DoesNotContain(named.Id.Prefix, members, StringComparison.Ordinal);
        var unnamed = $"{Environment.MachineName}:{cluster.Second.View.Local.Address.Port}";
        Assert.StartsWith($"{unnamed}@", await RunAsync("explain", unnamed), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", Path.Combine(AppContext.BaseDirectory, "Gossip.Tool.dll"), .. arguments]);
        start.Environment["Gossip__ClusterName"] = cluster.Name;
        start.Environment["Gossip__Seeds__0"] = cluster.Seed;
        var (exitCode, output, _) = await TestProcess.RunAsync(start);
        Assert.Equal(ExitCode.Success, exitCode);
        return output;
    }
}
