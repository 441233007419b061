using System.Diagnostics;
using System.Text.Json;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The tool as a process, which cordons and drains real silos.</summary>
[Real]
public sealed class DrainToolTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Silo_beside_a_database_is_cordoned_and_drained()
    {
        await _cluster.StartAsync(2);
        var grains = await _cluster.FillAsync<PlainTally>(1, 20);
        var node = _cluster[1].Get<GossipNode>().Id.DisplayName;

        var listed = await RunAsync("shell", input: $"silos cordon {node}\nsilos\n");
        Assert.Matches($@"^{node} is cordoned.\nNODE +STATUS +ADDRESS +HOST +STARTED +NAME IN ORLEANS +CORDON\n(.*\n)?{node} +Active .* cordoned\n", listed);
        Assert.Equal([0], await _cluster.FindAsync(_cluster.New<PlainTally>(20)));

        Assert.Equal($"{AddressOf(1)} is drained: 20 moved.\n", await RunAsync($"silos drain {AddressOf(1)}"));
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 2));
        Assert.Contains($"{_cluster[1].Address().Endpoint} Active drained", await ExternalTableToolTests.ReadDashboardAsync(_cluster[1]));

        var lifted = await RunAsync($"silos uncordon {_cluster[1].Address().Endpoint} --json");
        Assert.Equal($$"""{"address":"{{AddressOf(1)}}","isCordoned":false}""", lifted.Trim());
        Assert.Equal("", _cluster.StateOf(1));
    }

    [Fact]
    public async Task Grains_that_stay_are_named_without_control_codes()
    {
        await _cluster.StartAsync(2);
        await _cluster.FillAsync<PlainTally>(1, 3);
        await _cluster.FillAsync<FixedTally>(1, 2, prefix: "\e[2J\n");

        var text = await RunAsync($"silos drain {AddressOf(1)}", exitCode: 1);
        Assert.Matches(@"3 moved, 2 stayed.\nCLASS +COUNT +EXAMPLE +WHY\nFixedTally +2 .*\[Immovable\]\n$", text);
        Assert.DoesNotContain('\e', text);

        var result = JsonElement.Parse(await RunAsync($"silos drain {AddressOf(1)} --json", exitCode: 1));
        var stayed = Assert.Single(result.GetProperty("stayed").EnumerateArray());
        Assert.Equal("FixedTally 2 Immovable", $"{stayed.GetProperty("grainClass")} {stayed.GetProperty("count")} {stayed.GetProperty("reason")}");
    }

    [Fact]
    public async Task Deactivated_grains_are_counted_with_their_cause()
    {
        await _cluster.StartAsync(2);
        await Task.WhenAll(_cluster.FillAsync<PlainTally>(1, 3), _cluster.FillAsync<LoadingTally>(1, 2));

        var text = await RunAsync($"silos drain {AddressOf(1)} --time-limit 5m");

        Assert.Matches(@"is drained: 3 moved, 2 deactivated.\nCLASS +COUNT +EXAMPLE +WHY DEACTIVATED\nLoadingTally +2 .*does not opt in to migration\n$", text);
    }

    [Fact]
    public async Task Time_limit_ends_the_drain_and_keeps_the_cordon()
    {
        await _cluster.StartAsync(2, static silo => silo.AddGossipPlacement(static options => options.MaxMovesPerSecond = 1));
        await _cluster.FillAsync<PlainTally>(1, 500);

        // The limit includes the join, so a shell joins first.
        var text = await RunAsync("shell", exitCode: 1, input: $"silos\nsilos drain {AddressOf(1)} --time-limit 10s\n");

        Assert.Matches(@"is cordoned, but not empty: \d+ moved, \d+ waiting at the time limit.", text);
        await Awaiting.UntilAsync(() => _cluster.StateOf(1) == "cordoned");
        Assert.InRange(_cluster.CountOn(1), 400, 499);
    }

    [Fact]
    public async Task Signal_cancels_the_drain_and_keeps_the_cordon()
    {
        await _cluster.StartAsync(2, static silo => silo.AddGossipPlacement(static options => options.MaxMovesPerSecond = 1));
        await _cluster.FillAsync<PlainTally>(1, 200);
        await using var tool = TestProcess.Start(Describe($"silos drain {AddressOf(1)}"));
        await Awaiting.UntilAsync(() => _cluster.CountOn(1) < 198);

        tool.Signal("TERM"); // the children of a background job ignore SIGINT

        Assert.Equal(130, await tool.WaitForExitAsync());
        Assert.Matches(@"^\S+ was asked to cancel the drain. The cordon stays.*\n$", tool.Output);
        Assert.Equal("cordoned", _cluster.StateOf(1));
    }

    [Fact]
    public async Task Refusals_and_wrong_names_say_what_to_do()
    {
        await _cluster.AddAsync(static silo => silo.AddGossip().AddGossipPlacement());
        await _cluster.AddAsync(static silo => silo.AddGossip(static options => options.AllowLeaveRequests = true));
        await _cluster.UntilAcquaintedAsync();
        await using var nodes = new LocalCluster { Name = _cluster.Hosts.Id };
        var worker = await nodes.JoinAsync(_cluster[0].Get<GossipNode>(), options => options.ServiceId = _cluster.Hosts.Id);

        Assert.Matches("AllowLeaveRequests", await RunAsync($"silos drain {AddressOf(0)}", exitCode: 1));
        Assert.Matches("AddGossipPlacement", await RunAsync($"silos cordon {AddressOf(1)}", exitCode: 1));
        Assert.Matches("is not a silo", await RunAsync($"silos drain {worker.Id}", exitCode: 1));
        Assert.Matches("No silo matches 'nobody'", await RunAsync("silos drain nobody", exitCode: 1));
        await RunAsync("silos drain", exitCode: 2);
        Assert.Equal("", _cluster.StateOf(0));
    }

    [Fact]
    public async Task Name_in_our_table_finds_the_only_living_silo()
    {
        var seed = $"127.0.0.1:{FreePorts.FindConsecutive(1)}";
        await AddWithTableAsync(seed, seed);
        await AddWithTableAsync($"127.0.0.1:{FreePorts.FindConsecutive(1)}", seed);
        await _cluster.UntilAcquaintedAsync();
        var second = AddressOf(1);

        Assert.Matches($"'web' matches several silos: .*{second}", await RunAsync("silos cordon web", exitCode: 1));
        await RunAsync($"silos drain {second}");
        await _cluster.StopAsync(1);
        Assert.Matches("is dead", await RunAsync($"silos cordon {second}", exitCode: 1));
        Assert.Equal("web is cordoned.\n", await RunAsync("silos cordon web"));

        var listed = JsonElement.Parse(await RunAsync("silos --json"));
        Assert.Equal("Active cordoned", $"{listed[0].GetProperty("status")} {listed[0].GetProperty("cordon")}");
        Assert.False(listed[1].TryGetProperty("cordon", out _));
        Assert.Contains($"{_cluster[0].Address().Endpoint} Active cordoned", await ExternalTableToolTests.ReadDashboardAsync(_cluster[0]));
    }

    private async Task AddWithTableAsync(string address, string seed) => _cluster.Silos.Add(await _cluster.Hosts.AddAsync(host => host.UseOrleans(silo => silo
        .UseSmallCache()
        .ConfigureEndpoints(_cluster.Hosts.Address, FreePorts.FindConsecutive(1), FreePorts.FindConsecutive(1))
        .Configure<SiloOptions>(static options => options.SiloName = "web")
        .AddGossipPlacement()
        .UseGossipClustering(options =>
        {
            options.BindAddress = address;
            options.Seeds.Add(seed);
            options.Table!.InitialNodes = 1;
            options.AllowLeaveRequests = true;
        }))));

    private string AddressOf(int silo) => _cluster[silo].Address().ToParsableString();

    /// <summary>The tool keeps its default profile. With <c>Local</c>, a short stall of a busy machine makes it forget all members.</summary>
    private ProcessStartInfo Describe(string command)
    {
        var seed = _cluster[0].Get<GossipNode>().View.Local.Address;
        var id = _cluster.Hosts.Id;
        return new("dotnet", [ExternalTableToolTests.Tool, .. $"{command} -s {seed} -c {id} -o ServiceId={id} -t 1m".Split(' ')]);
    }

    private async Task<string> RunAsync(string command, int exitCode = 0, string? input = null)
    {
        var result = await TestProcess.RunAsync(Describe(command), input);
        Assert.True(result.ExitCode == exitCode, $"gossip {command}: {result}");
        return result.Output + result.Errors;
    }
}
