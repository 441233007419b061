using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>What the tool says about three hosts with <see cref="TableOptions.MinVoters"/> when some of them have stopped.</summary>
[Real]
public sealed class MinVotersAdviceTests : IAsyncLifetime
{
    private static readonly string[] Names = ["ana", "ben", "cy"];

    private readonly LocalCluster _place = new();
    private readonly string[] _seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
    private IHost[] _hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _hosts = [.. Enumerable.Range(0, Names.Length).Select(Build)];
        await Task.WhenAll(_hosts.Select(static host => host.StartAsync(Token))).InTime();
        await NodeOf(0).Store.SetAsync("color", "blue", Token);
        foreach (var index in Enumerable.Range(0, Names.Length))
        {
            await Awaiting.UntilAsync(async () =>
                await NodeOf(index).GetTableStatusAsync(Token) is { Voters.Length: 3, Diagnosis: "", Coordination: { Voters.Length: 3, Diagnosis: "" } });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => host.StopAsync(CancellationToken.None)));
        Array.ForEach(_hosts, static host => host.Dispose());
        await _place.DisposeAsync();
    }

    [Fact]
    public async Task Removal_is_not_advised_for_a_restart_and_its_cost_is_reported()
    {
        Assert.DoesNotContain("health:", (await RunAsync("doctor")).Output, StringComparison.Ordinal);
        await _hosts[2].StopAsync(Token);

        var restarting = await RunAsync("doctor");
        var removal = await RunAsync("table", "remove", "cy");
        var afterwards = await RunAsync("doctor");

        Assert.Matches("health: On .*Degraded.*missing a voter", restarting.Output);
        Assert.DoesNotContain("table remove", restarting.Output, StringComparison.Ordinal);
        Assert.Matches("cy is no longer a voter. The only voter is now (ana|ben), even with Table:MinVoters", removal.Output);
        Assert.Matches("note +health: On (ana, ben|ben, ana): .*fewer voters than Table.MinVoters", afterwards.Output);
        Assert.DoesNotContain("database", afterwards.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Success, afterwards.ExitCode);
    }

    [Fact]
    public async Task Stopped_majority_is_explained_once_and_names_the_option()
    {
        await Task.WhenAll(_hosts[1].StopAsync(Token), _hosts[2].StopAsync(Token));

        string[] place = ["--cluster", _place.Name, "--seed", _seeds[0], "--timeout", "1s"];
        var status = await ToolCluster.RunUntilAsync(
            "The store has no majority: It lacks the same voters", ["table", "status", "--option", "Table.MinVoters=3", .. place]);
        var json = await ToolCluster.RunUntilAsync("lock store", ["doctor", "--json", .. place]);

        Assert.Single(Regex.Matches(status.Output, "Table.MinVoters.*Forbidding a single disk", RegexOptions.None, TimeSpan.FromSeconds(10)));
        Assert.DoesNotMatch("mounted|lock store", status.Output);
        var findings = json.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonElement.Parse(line));
        Assert.Contains("lock store", findings.Select(static finding => finding.GetProperty("subject").GetString())); // scripts read this name
    }

    private GossipNode NodeOf(int index) => _hosts[index].Services.GetRequiredService<GossipNode>();

    private Task<ToolResult> RunAsync(params string[] words) =>
        new ToolRun([.. words, "--cluster", _place.Name, "--seed", _seeds[0], "--timeout", "1m"]).EndAsync();

    private IHost Build(int index)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHealthChecks().AddCheck("orders", static () => HealthCheckResult.Degraded("The database of the application is slow."));
        builder.Services.AddGossip(options =>
        {
            options.ClusterName = _place.Name;
            options.NodeId = Names[index];
            options.BindAddress = _seeds[index];
            options.SilenceTimeout = Awaiting.Silence;
            options.Table = new TableOptions { DataDirectory = _place.DirectoryOf(Names[index]), MinVoters = 3, OperationTimeout = TimeSpan.FromMinutes(1) };
            Array.ForEach(_seeds, options.Seeds.Add);
        });
        return builder.Build();
    }
}
