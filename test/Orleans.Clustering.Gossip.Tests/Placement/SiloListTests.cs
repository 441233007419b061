using System.Diagnostics;
using System.Text.Json;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The names under which the tool knows silos beside a database.</summary>
[Real]
public sealed class SiloListTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task SiloName_is_listed_and_finds_its_silo()
    {
        await AddAsync("web-0", node: "first");
        await AddAsync("web-1", node: "second");

        var (output, _) = await RunAsync("silos cordon web-1", "silos", "silos --json");

        Assert.Equal(["", "cordoned"], [_cluster.StateOf(0), _cluster.StateOf(1)]);
        Assert.Matches(@"^web-1 is cordoned.\nNODE .* NAME IN ORLEANS +CORDON\nfirst +Active .* web-0\nsecond +Active .* web-1 +cordoned\n", output);
        Assert.Equal(["first first web-0", "second second web-1"], NamesInJson(output));

        (output, _) = await RunAsync("silos drain web-1", "silos uncordon second");

        Assert.Matches(@"^web-1 is drained: .*\nsecond accepts new grains.\n$", output);
        Assert.Equal("", _cluster.StateOf(1));
    }

    [Fact]
    public async Task Node_name_wins_over_a_SiloName_while_its_silo_lives()
    {
        await AddAsync("web", node: "first");
        await AddAsync("other", node: "web");

        var (_, errors) = await RunAsync("silos cordon web");

        Assert.Equal(["", "cordoned"], [_cluster.StateOf(0), _cluster.StateOf(1)]);
        Assert.Contains($"also the name of the silo {_cluster[0].Address().ToParsableString()}", errors, StringComparison.Ordinal);

        await _cluster.StopAsync(1);
        await Awaiting.UntilAsync(() => _cluster[0].Get<GossipNode>().View.Present.Count() == 1);
        await RunAsync("silos cordon web");

        Assert.Equal("cordoned", _cluster.StateOf(0));
    }

    /// <summary>The silo with the long name announces none, as those of version 0.6 do.</summary>
    [Fact]
    public async Task Long_or_odd_name_stops_no_silo()
    {
        await AddAsync(new string('x', 100_000), node: "long");
        await AddAsync("a\e[2J\n\ud800", node: "odd");

        var (output, _) = await RunAsync("silos cordon long", "silos", "silos --json");

        Assert.Matches("\nlong +Active .* cordoned\nodd +Active .* a\\?\\[2J .*\n", output);
        Assert.Equal(["long long ", "odd odd a?[2J \ufffd"], NamesInJson(output));
    }

    [Fact]
    public async Task Name_takes_no_room_from_the_metadata()
    {
        var name = new string('x', 128);

        await AddAsync(name, node: "full", static options =>
        {
            options.MaxMetadataBytes = 1024;
            options.Metadata["ballast"] = new string('x', 880);
        });

        var node = _cluster[0].Get<GossipNode>();
        Assert.Equal(name, MessageHostLink.SiloNameOf(node.View.Local));
        await Assert.ThrowsAsync<MetadataLimitException>(() => node.SetMetadataAsync("name", name, TestContext.Current.CancellationToken));
    }

    /// <summary>Gets the fields <c>name</c>, <c>node</c> and <c>siloName</c> from the last line. Programs for 0.6 use the first as a node's name.</summary>
    private static IEnumerable<string> NamesInJson(string output) => JsonElement.Parse(output.TrimEnd().Split('\n')[^1]).EnumerateArray()
        .Select(static silo => $"{silo.GetProperty("name")} {silo.GetProperty("node")} {(silo.TryGetProperty("siloName", out var name) ? name : "")}")
        .Order(StringComparer.Ordinal);

    private async Task AddAsync(string name, string node, Action<GossipClusteringOptions>? configure = null)
    {
        await _cluster.AddAsync(silo => silo.Configure<SiloOptions>(options => options.SiloName = name).AddGossipPlacement().AddGossip(options =>
        {
            options.NodeId = node;
            options.AllowLeaveRequests = true;
            configure?.Invoke(options);
        }));
        await _cluster.UntilAcquaintedAsync();
    }

    /// <summary>Runs the commands in one shell, because each start of the tool takes a second.</summary>
    private async Task<(string Output, string Errors)> RunAsync(params string[] commands)
    {
        var seed = _cluster[0].Get<GossipNode>().View.Local.Address;
        var id = _cluster.Hosts.Id;
        var start = new ProcessStartInfo("dotnet", [ExternalTableToolTests.Tool, .. $"shell -s {seed} -c {id} -o ServiceId={id} -t 1m".Split(' ')]);
        var result = await TestProcess.RunAsync(start, string.Join('\n', commands) + '\n');
        Assert.True(result.ExitCode == 0, $"{string.Join("; ", commands)}: {result}");
        return (result.Output.ReplaceLineEndings("\n"), result.Errors);
    }
}
