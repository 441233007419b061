using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The tool and the dashboard for silos on Redis. The tool is a process with a silo's variables, and gets no seed.</summary>
[Real]
public sealed class ExternalTableToolTests : IAsyncDisposable
{
    internal static readonly string Tool = Path.Combine(
        AppContext.BaseDirectory.Replace(Path.Combine("test", "Orleans.Clustering.Gossip.Tests"), Path.Combine("src", "Gossip.Tool"), StringComparison.Ordinal),
        "Gossip.Tool.dll");

    private readonly DatabaseCluster _cluster = new(Database.Redis);
    private readonly DirectoryInfo _disks = Directory.CreateTempSubdirectory("gossip-tool-");
    private readonly string _key = GossipKeys.Generate();
    private string? _providerType;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _disks.Delete(recursive: true);
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("Redis", 0)]
    [InlineData("Redis", 2)]
    public async Task Healthy_cluster_is_shown_and_has_no_problem(string? providerType, int initialNodes)
    {
        _providerType = providerType;
        var before = DateTimeOffset.UtcNow.AddSeconds(-1);
        var silos = await StartAsync(2, initialNodes);

        Assert.Equal(2, JsonElement.Parse(await RunAsync(silos[0], "members --json")).GetArrayLength());
        var listed = JsonElement.Parse(await RunAsync(silos[0], "silos --json --timeout 1m"));
        Assert.Equal(silos.Select(static silo => $"{silo.Address().ToParsableString()} Active").Order(StringComparer.Ordinal), Describe(listed));

        // Orleans gives each silo of a process a later second than the one before, so its clock runs ahead while tests start many silos.
        var nowForOrleans = new DateTimeOffset(2022, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(SiloAddress.AllocateNewGeneration());
        Assert.InRange(listed[0].GetProperty("started").GetDateTimeOffset(), before, nowForOrleans);
        Assert.Equal(silos.Select(static silo => $"{silo.Address().Endpoint} Active").Order(StringComparer.Ordinal), await ReadDashboardAsync(silos[0]));
        Assert.DoesNotMatch("BindAddress|majority", await RunAsync(silos[0], "doctor --timeout 1m"));
    }

    [Fact]
    public async Task Cluster_without_a_store_misses_no_majority()
    {
        var silos = await StartAsync(1, initialNodes: 0);

        Assert.Equal("[]", (await RunAsync(silos[0], "table recover --json --timeout 1s")).Trim());
        Assert.StartsWith(
            "Nothing was recovered. These silos have no store",
            await RunAsync(silos[0], "table recover --yes --timeout 1s", exitCode: 1),
            StringComparison.Ordinal);
        Assert.StartsWith("These silos have no store", await RunAsync(silos[0], "table status --timeout 1s", exitCode: 3), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_without_a_majority_is_recovered()
    {
        var silos = await StartAsync(3, initialNodes: 3);
        var survivor = silos[0].Get<GossipNode>();
        await survivor.Store.SetAsync("color", "blue", cancellationToken: Token);
        await Awaiting.UntilAsync(
            async () => await survivor.GetTableStatusAsync(Token) is { Voters.Length: 3, Coordination: { Voters.Length: 3, Diagnosis: "" } });

        // The nodes end before their silos, so that they cannot hand over their votes.
        await Task.WhenAll(silos[1..].Select(static silo => silo.Get<GossipNode>().RuntimeOrNull!.DisposeAsync().AsTask()));
        await _cluster.StopAsync(silos[1]);
        await _cluster.StopAsync(silos[2]);
        await Awaiting.UntilAsync(() => survivor.View.Present.Count() == 1);

        Assert.Matches("PROBLEM  table: There is no majority.*gossip table recover", await RunAsync(silos[0], "doctor --timeout 1s", exitCode: 1));
        Assert.Matches($"Active +{silos[0].Address().Endpoint}", await RunAsync(silos[0], "silos --timeout 1s"));
        Assert.Contains($"{silos[0].Address().Endpoint} Active", await ReadDashboardAsync(silos[0]));
        Assert.Contains(survivor.Id.DisplayName, await RunAsync(silos[0], "table recover"), StringComparison.Ordinal);
        Assert.Contains("The locks and the store were recovered", await RunAsync(silos[0], "table recover --yes --timeout 20s"), StringComparison.Ordinal);
        Assert.Equal("blue\n", await RunAsync(silos[0], "store get color --timeout 1m"), ignoreLineEndingDifferences: true);
    }

    [Fact]
    public async Task Crashed_silo_is_a_problem_until_it_is_replaced()
    {
        var silos = await StartAsync(1, initialNodes: 0);
        var witness = silos[0].Get<GossipNode>();

        // A silo in this process cannot crash, but a node with a silo's address can.
        var address = SiloAddress.New(_cluster.Address, FreePorts.FindConsecutive(1), silos[0].Address().Generation).ToParsableString();
        await using var nodes = new LocalCluster { Name = _cluster.Id };
        var victim = await nodes.JoinAsync(witness, options =>
        {
            options.ServiceId = _cluster.Id;
            options.EncryptionKeys.Add(_key);
            options.Metadata["orleans.silo"] = address;
        });
        await witness.UntilWatchingAsync(victim);
        await victim.FallSilentAsync();
        await nodes.KillAsync(victim);
        await Awaiting.UntilAsync(() => witness.View.Find(victim.Id)?.State == MemberState.Dead);

        // Until the silo has read Orleans' table again, the victim may be listed there, and counts as silent.
        await Awaiting.UntilAsync(async () => await witness.Messages.HostLink.FindSilentSilosAsync(Token) is []);
        Assert.Matches("PROBLEM  member .*It is dead", await RunAsync(silos[0], "doctor", exitCode: 1));
        Assert.Matches($"Dead +{address}", await RunAsync(silos[0], "silos"));

        await Awaiting.UntilAsync(() => SiloAddress.AllocateNewGeneration() > silos[0].Address().Generation);
        var successor = await AddSiloAsync(initialNodes: 0);
        await UntilServingAsync([silos[0], successor]);

        Assert.Contains($"was replaced by member {successor.Get<GossipNode>().Id.DisplayName}", await RunAsync(silos[0], "doctor"), StringComparison.Ordinal);
        await _cluster.StopAsync(silos[0]);
        await RunAsync(successor, "doctor");
    }

    [Fact]
    public async Task Silent_silo_is_explained_everywhere()
    {
        var silos = await StartAsync(2, initialNodes: 0);
        var sentence = $@"The silo {silos[1].Address().ToParsableString()} \(node .+\) has been silent for \d+ s.*DeathVotes";

        await silos[1].Get<GossipNode>().FallSilentAsync();

        await silos[0].UntilHealthAsync(HealthStatus.Degraded, "has been silent");
        await Awaiting.UntilAsync(() => _cluster.Warnings.Lines.Any(line => Regex.IsMatch(line, sentence)));
        Assert.Matches($"(?s)Suspect +{silos[1].Address().Endpoint}.*{sentence}", await RunAsync(silos[0], "silos"));
        Assert.Matches(sentence, await RunAsync(silos[0], "silos --json"));
        var findings = await RunAsync(silos[0], "doctor", exitCode: 1);
        Assert.Matches($"PROBLEM  member .*{sentence}", findings);
        Assert.DoesNotMatch("firewall|AdvertiseAddress|same key", findings);
        Assert.Contains(await ReadDashboardAsync(silos[0]), silo => Regex.IsMatch(silo, sentence));
    }

    private static IEnumerable<string> Describe(JsonElement silos) =>
        silos.EnumerateArray()
            .Select(static silo => $"{silo.GetProperty("address")} {silo.GetProperty("status")}{TextOf(silo, "cordon")}{TextOf(silo, "silence")}")
            .Order(StringComparer.Ordinal);

    private static string TextOf(JsonElement silo, string name) => silo.TryGetProperty(name, out var text) ? $" {text}" : "";

    private static Task UntilServingAsync(IHost[] silos) => Awaiting.UntilAsync(() => silos.All(silo => silos.Length == silo.Get<GossipNode>().View.Present
        .Count(static member => member.Metadata.ContainsKey("orleans.silo") && !member.Metadata.ContainsKey(IMessageHost.PausedKey))));

    internal static async Task<IEnumerable<string>> ReadDashboardAsync(IHost silo)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(silo.Get<GossipNode>());
        await using var application = builder.Build();
        application.MapGossipDashboard("/cluster").AllowAnonymous();
        await application.StartAsync(Token);
        using var client = new HttpClient();
        using var events = new StreamReader(await client.GetStreamAsync(application.Urls.First() + "/cluster/events", Token));
        var state = JsonElement.Parse((await events.ReadLineAsync(Token))!["data: ".Length..]);
        Assert.True(state.GetProperty("areSilosCurrent").GetBoolean());
        return Describe(state.GetProperty("silos"));
    }

    private async Task<IHost[]> StartAsync(int count, int initialNodes)
    {
        var silos = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => AddSiloAsync(initialNodes)));
        await UntilServingAsync(silos);
        await Task.WhenAll(silos.Select(static silo => silo.UntilHealthAsync(HealthStatus.Healthy)));
        return silos;
    }

    private Task<IHost> AddSiloAsync(int initialNodes)
    {
        var disk = Path.Combine(_disks.FullName, $"{Guid.NewGuid():N}");
        return _cluster.AddSiloAsync(silo => silo.AddGossip(options =>
        {
            options.EncryptionKeys.Add(_key);
            options.DeathVotes = DeathVotes.None; // a node that falls silent in this process closes its connections, as a crash does
            if (initialNodes > 0)
            {
                options.Table!.InitialNodes = initialNodes;
                options.Table.DataDirectory = disk;
            }
        }));
    }

    private async Task<string> RunAsync(IHost silo, string command, int exitCode = 0)
    {
        // The tool keeps its default profile. Local would give a join only 2 s, and this process stalls for longer while other tests start silos.
        var start = new ProcessStartInfo("dotnet", [Tool, .. command.Split(' ')]) { WorkingDirectory = _disks.FullName };
        start.Environment["Gossip__EncryptionKeys__0"] = _key;
        start.Environment["Gossip__SilenceTimeout"] = $"{Awaiting.Silence}";
        start.Environment["Orleans__ClusterId"] = _cluster.Id;
        start.Environment["Orleans__ServiceId"] = _cluster.Id;
        start.Environment["Orleans__Endpoints__AdvertisedIPAddress"] = $"{silo.Address().Endpoint.Address}";
        start.Environment["Orleans__Endpoints__SiloPort"] = $"{silo.Address().Endpoint.Port}";
        if (_providerType is not null)
        {
            start.Environment["Orleans__Clustering__ProviderType"] = _providerType;
            start.Environment["Orleans__Clustering__ConnectionString"] = _cluster.Database.Connection;
        }

        var result = await TestProcess.RunAsync(start);
        Assert.True(result.ExitCode == exitCode, $"gossip {command}: {result}");
        return result.Output + result.Errors;
    }
}
