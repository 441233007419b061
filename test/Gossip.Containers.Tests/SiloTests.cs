using Gossip.Containers.Tests.Images;
using Gossip.Containers.Tests.Silos;
using Gossip.Testcontainers;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Each test starts three Orleans silos in containers. ana and cy have the tag "even", and ben has "odd".</summary>
/// <remarks>The cluster has settled when each running silo lists exactly the running silos as active. No call is retried.</remarks>
[Long]
public sealed class SiloTests(NodeImage image) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private SiloCluster? _cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Full]
    public async Task Silos_discover_each_other_with_their_tags_and_metadata()
    {
        var cluster = await StartSilosAsync();

        // Bound: once the cluster has settled, the first look at each silo shows all three. A name is an entry of the metadata.
        foreach (var silo in cluster.Silos)
        {
            var report = await silo.ReportAsync();
            var members = report.Members.Select(static member => $"{member.Name}: {string.Join(' ', member.Tags)}");
            Assert.Equal(["ana: even", "ben: odd", "cy: even"], members.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    [Full]
    public async Task Message_by_tag_reaches_each_tagged_silo_once()
    {
        var cluster = await StartSilosAsync();

        // Bound: no target fails, and no other silo receives the message.
        foreach (var sender in cluster.Silos)
        {
            Assert.Equal(0, await cluster.AssertReachesAsync(sender.Name, "even", "ana", "cy"));
            Assert.Equal(0, await cluster.AssertReachesAsync(sender.Name, "odd", "ben"));
        }
    }

    [Fact]
    public async Task Grains_stay_available_during_a_rolling_restart()
    {
        var cluster = await StartSilosAsync();
        await cluster.AssertAllCallsSucceedAsync();

        List<GrainCalls> restarts = [];
        foreach (var silo in cluster.Silos)
        {
            restarts.Add(await GrainCalls.DuringAsync([.. cluster.Silos.Except([silo])], async () =>
            {
                await silo.StopAsync(Token);
                await silo.StartAsync(Token);
                await cluster.WaitUntilSettledAsync(Token);
            }));
            await cluster.AssertAllCallsSucceedAsync();
        }

        // Bound: no call fails once the cluster has settled. During the restarts, under 2 % do, because Orleans rejects calls to a stopping silo.
        var failed = restarts.Sum(static calls => calls.Failed);
        var all = failed + restarts.Sum(static calls => calls.Answered);
        Assert.True(failed < 0.02 * all, $"{failed} of {all} calls failed.");
    }

    [Fact]
    public async Task Killed_silo_is_declared_dead_and_its_grains_answer_again()
    {
        var cluster = await StartSilosAsync();
        await cluster.AssertAllCallsSucceedAsync();

        await cluster["ana"].KillAsync(Token);

        // Bound: a message that is sent at once still reaches the other tagged silo. No call fails once the cluster has settled.
        await cluster.AssertReachesAsync("ben", "even", "cy");
        await cluster.WaitUntilSettledAsync(Token);
        await cluster.AssertAllCallsSucceedAsync();

        // Gossip has detected the crash before Orleans' own probes.
        var logs = await Task.WhenAll(cluster.Running().Select(static silo => silo.Container.GetLogsAsync(ct: Token)));
        Assert.Contains(logs, static log => log.Stdout.Contains("Its process has exited.", StringComparison.Ordinal));

        await cluster["ana"].StartAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);
        await cluster.AssertAllCallsSucceedAsync();
    }

    [Fact]
    public async Task Majority_survives_a_partition_and_the_isolated_silo_exits()
    {
        var cluster = await StartSilosAsync(image.ThreeSilos().WithQuickFailureDetection());
        await cluster.AssertAllCallsSucceedAsync();

        await using (await cluster.PartitionAsync(["cy"], Token))
        {
            // Bound: each side reaches its own tagged silo. No call of the majority fails once it has settled.
            await Task.WhenAll(cluster.AssertReachesAsync("ben", "even", "ana"), cluster.AssertReachesAsync("cy", "even", "cy"));
            await cluster.WaitUntilSettledAsync(Token);
            await cluster.AssertClientReachesAsync("ana");
            await SiloChecks.AssertGrainsAnswerAsync(cluster["ana"], cluster["ben"]);
            await cluster.AssertReachesAsync("ben", "even", "ana");
        }

        await cluster["cy"].Container.GetExitCodeAsync(Token).WaitAsync(Patience, Token);
        await cluster["cy"].StartAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);
        await cluster.AssertAllCallsSucceedAsync();
    }

    [Fact]
    [Full]
    public async Task Reminders_survive_a_restart_of_all_containers()
    {
        var cluster = await StartSilosAsync(hasReminders: true);
        string[] alarms = [.. Enumerable.Range(1, 10).Select(static number => $"alarm-{number}")];
        await Task.WhenAll(alarms.Select(alarm => cluster["ana"].RemindAsync(alarm)));

        await Task.WhenAll(cluster.Silos.Select(static silo => silo.StopAsync(Token)));
        await Task.WhenAll(cluster.Silos.Select(static silo => silo.StartAsync(Token)));
        await cluster.WaitUntilSettledAsync(Token);

        // Bound: no reminder is lost. Each fires in a new process, although no call has activated its grain.
        await Awaiting.UntilAsync(async () => (await cluster.ReadReceivedAsync()).IsSupersetOf(alarms), Patience);
    }

    public async ValueTask DisposeAsync()
    {
        await using var cluster = _cluster;
        if (cluster is not null && TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            var folder = Directory.CreateDirectory(Path.Combine(ProcessLog.Folder, cluster.Network.Name)).FullName;
            foreach (var silo in cluster.Silos)
            {
                var (output, errors) = await silo.Container.GetLogsAsync();
                await File.WriteAllTextAsync(Path.Combine(folder, $"{silo}.log"), output + errors);
            }

            TestContext.Current.SendDiagnosticMessage($"The silos' logs are in {folder}");
        }
    }

    private async Task<SiloCluster> StartSilosAsync(SiloClusterBuilder? silos = null, bool hasReminders = false)
    {
        var cluster = (silos ?? image.ThreeSilos())
            .WithDataDirectories(hasReminders)
            .ConfigureContainers(container => container.WithEnvironment("Reminders", $"{hasReminders}"))
            .Build();
        await cluster.StartAsync(Token);
        _cluster = cluster;
        await cluster.WaitUntilSettledAsync(Token);
        return cluster;
    }
}
