using Gossip;
using Gossip.Packages.Tests;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Processes that each call <c>builder.AddGossip()</c>. They use the default ports, so each test gets a network of its own.</summary>
[Long]
[Full]
public sealed class LocalMismatchReportTests
{
    private const string Warning = "[116]";
    private const string Advice = "Gossip:ClusterName=default, Gossip:ServiceId=default and Gossip:Seeds=127.0.0.1:11511";

    [Fact]
    public async Task Silo_client_and_worker_name_the_settings_that_join_them()
    {
        await using var network = await OwnNetwork.CreateAsync();
        await using var silo = Start(network, "silo");
        await UntilHealthyAsync(silo, members: 1);
        await using (var unnamedClient = Start(network, "client"))
        await using (var unnamedWorker = Start(network, "worker"))
        {
            await UntilReportedAsync(unnamedClient);
            await UntilReportedAsync(unnamedWorker);
            await UntilReportedAsync(silo);
        }

        await UntilHealthyAsync(silo, members: 1);

        var settings = Advice.Split([", ", " and "], StringSplitOptions.None);
        await using var client = Start(network, "client", settings);
        await using var worker = Start(network, "worker", settings);

        await UntilHealthyAsync(client, members: 3);
        await UntilHealthyAsync(worker, members: 3);
        await UntilHealthyAsync(silo, members: 3);
    }

    [Fact]
    public async Task Worker_with_a_key_names_the_settings()
    {
        var key = $"Gossip:EncryptionKeys:0={GossipKeys.Generate()}";
        await using var network = await OwnNetwork.CreateAsync();
        await using var silo = Start(network, "silo", key);
        await UntilHealthyAsync(silo, members: 1);

        await using var worker = Start(network, "worker", key);

        await UntilReportedAsync(worker);
    }

    [Fact]
    public async Task Silo_with_seeds_meets_unnamed_nodes_before_and_after_it()
    {
        await using var network = await OwnNetwork.CreateAsync();
        await using var worker = Start(network, "worker");
        await UntilHealthyAsync(worker, members: 1);

        await using var silo = Start(network, "silo", "Gossip:Seeds=127.0.0.1:11511,127.0.0.1:11512");
        await UntilHealthyAsync(silo, members: 2);
        await using var client = Start(network, "client");

        await UntilHealthyAsync(client, members: 3);
        await UntilHealthyAsync(silo, members: 3);
    }

    [Fact]
    public async Task Worker_with_its_own_name_stays_apart_and_both_are_healthy()
    {
        await using var network = await OwnNetwork.CreateAsync();
        await using var silo = Start(network, "silo");
        await UntilHealthyAsync(silo, members: 1);

        await using var worker = Start(network, "worker", "Gossip:ClusterName=reports");
        await silo.WhenAsync("its ClusterName is 'reports'");

        await UntilHealthyAsync(worker, members: 1);
        await UntilHealthyAsync(silo, members: 1);
        Assert.DoesNotContain(Warning, silo.Output + worker.Output, StringComparison.Ordinal);
    }

    private static TestProcess Start(OwnNetwork network, string role, params string[] settings) =>
        network.Start(BuiltProgram.OfSilos, ["local", role, $"Gossip:SilenceTimeout={Awaiting.Silence}", .. settings]);

    private static Task UntilHealthyAsync(TestProcess process, int members) => UntilHealthAsync(process, $"Healthy: Members present: {members}.");

    private static async Task UntilReportedAsync(TestProcess process)
    {
        await UntilHealthAsync(process, "Degraded", Advice);
        await process.WhenAsync(Warning);
    }

    private static Task UntilHealthAsync(TestProcess process, params string[] texts) => Awaiting.UntilAsync(async () =>
    {
        await process.WriteLineAsync("health");
        var health = await process.ReadLineAsync();
        return texts.All(health.Contains);
    });
}
