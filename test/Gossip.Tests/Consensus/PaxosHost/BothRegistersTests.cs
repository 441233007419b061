using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tables;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>The status, the health check and the recovery cover the table and the lock store, in virtual time.</summary>
[Virtual]
public sealed class BothRegistersTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task RecoverAsync_recovers_exactly_the_registers_that_are_down(bool tableWorks, bool storeWorks)
    {
        await using var cluster = await LoseMajorityAsync();
        var (survivor, observer) = (cluster["a"], cluster["observer"]);
        if (tableWorks || storeWorks)
        {
            await cluster.RunAsync((tableWorks ? survivor.TableRecovery : survivor.CoordinationRecovery).RecoverAsync(Token), Token);
        }

        // The observer neither votes nor has used the store.
        var before = await UntilAsync(cluster, observer, status => status.HasQuorum == tableWorks && status.Coordination?.HasQuorum == storeWorks);
        var health = await cluster.RunAsync(new GossipHealthCheck(observer).CheckHealthAsync(new HealthCheckContext(), Token), Token);
        Assert.False(before.IsAvailable);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Equal((!tableWorks, !storeWorks), (Says("The table has no quorum"), Says("The store has no quorum")));
        Assert.True(Says("`gossip table recover`"), health.Description);

        var result = await cluster.RunAsync(survivor.RecoverAsync(Token), Token);

        var after = await UntilAsync(cluster, observer, static status => status.IsAvailable);
        Assert.Equal((tableWorks, storeWorks), (result.Table is null, result.Coordination is null));
        Assert.Equal(result.Table?.Successor ?? before.Incarnation, after.Incarnation);
        Assert.Equal(result.Coordination?.Successor ?? before.Coordination!.Incarnation, after.Coordination!.Incarnation);
        Assert.Null(observer.Coordination.Host);
        Assert.Equal("blue", await cluster.RunAsync(observer.Store.GetAsync<string>("color", Token), Token));
        Assert.Equal(new RecoveryResult(null, null), await cluster.RunAsync(survivor.RecoverAsync(Token), Token));

        bool Says(string text) => health.Description!.Contains(text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_of_both_registers_name_the_command()
    {
        await using var cluster = await LoseMajorityAsync();
        var node = cluster["a"];

        Exception[] errors =
        [
            await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.RunAsync(node.Table.ReadAllAsync(Token), Token)),
            await Assert.ThrowsAsync<CoordinationUnavailableException>(() => cluster.RunAsync(node.Store.SetAsync("color", "red", Token), Token)),
            await Assert.ThrowsAsync<CoordinationUnavailableException>(() => cluster.RunAsync(node.Locks.TryAcquireAsync("job", TimeSpan.Zero, Token), Token)),
        ];

        Assert.All(errors, static error => Assert.Contains("`gossip table recover`", error.Message, StringComparison.Ordinal));
        await Assert.ThrowsAsync<TableRecoveryException>(() => cluster.RunAsync(cluster["observer"].RecoverAsync(Token), Token));
    }

    [Fact]
    public async Task Voter_that_is_opening_the_lock_store_blocks_its_recovery_unless_its_directory_is_new()
    {
        await using var cluster = await LoseMajorityAsync();
        var (survivor, store) = (cluster["a"], cluster["b"].Coordination.Host!.Register.Setup.Acceptor.ReplicaId);
        await cluster.KillAsync("b");
        await cluster.KillAsync("c");
        await cluster.UntilAsync(() => !survivor.View.Find(cluster.IdOf("c"))!.IsPresent, cancellationToken: Token);
        cluster.Heal();

        // A voter that replays its lock store announces only its store for the table.
        await cluster.AddAsync("b", static options => options.Table = null, Token);
        await AnnounceAsync(cluster, "b", NodeTable.Role, new PaxosAnnouncement { ReplicaId = store, OffersVote = true, IsDurable = true });
        await UntilEngineAsync(cluster, engine => engine.Peers.GetValueOrDefault(cluster.IdOf("b")) is { IsPresent: true, Announcement: null });
        var refusal = await Assert.ThrowsAsync<TableRecoveryException>(() => cluster.RunAsync(survivor.CoordinationRecovery.RecoverAsync(Token), Token));
        Assert.Contains("is still opening the store", refusal.Message, StringComparison.Ordinal);

        await AnnounceAsync(cluster, "b", NodeTable.Role, new PaxosAnnouncement { ReplicaId = Guid.NewGuid(), OffersVote = true, IsDurable = true });
        Assert.Equal(1, (await cluster.RunAsync(survivor.CoordinationRecovery.RecoverAsync(Token), Token)).Ordinal);
    }

    [Fact]
    public async Task Recovery_looks_for_the_latest_lock_store_that_members_announce()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        var ordinal = 0;
        foreach (var name in new[] { "b", "c", "b" })
        {
            var announcement = new PaxosAnnouncement { ReplicaId = Guid.NewGuid(), HistoryId = new HistoryId(Guid.NewGuid(), Guid.NewGuid(), ++ordinal) };
            await AnnounceAsync(cluster, name, NodeCoordination.Role, announcement);

            var refusal = await Assert.ThrowsAsync<TableRecoveryException>(() => cluster.RunAsync(cluster["a"].RecoverAsync(Token), Token));
            Assert.Contains($"{cluster[name].View.Local.Endpoint}", refusal.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>Announces a notice in a node's name, and waits until "a" has it.</summary>
    private static async Task AnnounceAsync(GossipTestCluster cluster, string name, RegisterRole role, PaxosAnnouncement announcement)
    {
        await cluster.RunAsync(cluster[name].Context.AnnounceAsync(role.Keys.Announcement, announcement.Encode(), Token), Token);
        await cluster.UntilAsync(
            () => new PeerDirectory(role.Keys).Read(cluster["a"].View)
                .Any(peer => peer.IsPresent && peer.Announcement is { } read
                    && (read.ReplicaId, read.HistoryId) == (announcement.ReplicaId, announcement.HistoryId)),
            cancellationToken: Token);
    }

    /// <summary>Waits for a state of the lock store's engine on "a".</summary>
    private static async Task UntilEngineAsync(GossipTestCluster cluster, Func<PaxosEngine, bool> condition)
    {
        while (!await cluster.RunAsync(cluster["a"].Coordination.Host!.Register.Pump.InvokeAsync((engine, _) => condition(engine), Token), Token))
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100), Token);
        }
    }

    private static async Task<GossipTestCluster> LoseMajorityAsync()
    {
        var cluster = await MemoryNodes.StartAsync("a", "b", "c");
        await cluster.AddAsync("observer", static options => options.Table!.Votes = false, Token);
        var entry = await cluster.RunAsync(cluster["a"].Store.SetAsync("color", "blue", Token), Token);
        await UntilAsync(cluster, cluster["observer"], static status => status is { IsAvailable: true, Voters.Length: 3, Coordination.Voters.Length: 3 });
        await UntilAsync(
            cluster, cluster["a"], static status => status.Coordination?.Voters.All(static voter => voter.State == TableVoterState.Serving) == true);
        await UntilEngineAsync(cluster, engine => engine.Acceptor.Value?.State.Height >= entry!.Version);
        cluster.Cut(["b", "c"]);
        await UntilAsync(cluster, cluster["a"], static status => status is { HasQuorum: false, Coordination.HasQuorum: false });
        return cluster;
    }

    private static Task<TableStatus> UntilAsync(GossipTestCluster cluster, GossipNode node, Func<TableStatus, bool> condition)
    {
        return cluster.RunAsync(PollAsync(), Token);

        async Task<TableStatus> PollAsync()
        {
            var status = await node.GetTableStatusAsync(Token);
            while (!condition(status))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(250), cluster.Time, Token);
                status = await node.GetTableStatusAsync(Token);
            }

            return status;
        }
    }
}
