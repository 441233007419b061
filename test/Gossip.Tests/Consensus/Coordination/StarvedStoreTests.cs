using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The background work and the rare paths of the table and the lock store, in a process whose thread pool runs nothing at all.</summary>
[Real]
public sealed class StarvedStoreTests
{
    private const string NotOpened = "could not open its copy of the store";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(500);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(nameof(Each_version_of_the_table_is_announced))]
    [InlineData(nameof(New_store_announces_itself_and_its_usage))]
    [InlineData(nameof(Leader_is_cancelled_at_a_handover))]
    [InlineData(nameof(Lock_is_lost_when_the_pump_ends))]
    [InlineData(nameof(First_callers_outlast_a_table_without_a_majority))]
    [InlineData(nameof(Voter_repeats_a_failed_opening))]
    [InlineData(nameof(Client_keeps_trying_to_replace_a_lost_store))]
    [InlineData(nameof(Copy_of_the_store_is_saved_on_the_calling_thread))]
    public Task Store_needs_no_thread_pool(string scenario) => StarvedPool.InOwnProcessAsync(typeof(StarvedStoreTests), scenario);

    internal static async Task Each_version_of_the_table_is_announced()
    {
        await using var cluster = NewCluster();
        var node = await AddVoterAsync(cluster);

        await StarvedPool.DuringAsync(() =>
        {
            for (var i = 0; i < 3; i++)
            {
                var version = BlockingCall.Run(() => node.Table.ReadAllAsync(Token)).Version;
                Assert.True(BlockingCall.Run(() => node.Table.InsertRowAsync($"row{i}", default, version, cancellationToken: Token)));
                var height = (ulong)node.TableOrNull!.Agreement.Height;
                StarvedPool.WaitUntil(() => Announced(node, TableMetadataKeys.Version)?.Get<ulong>() >= height);
                Thread.Sleep(ShortTimeout); // the publisher's pause ends, and it waits for the next change
            }
        });
    }

    internal static async Task New_store_announces_itself_and_its_usage()
    {
        await using var cluster = NewCluster();
        var node = await AddVoterAsync(cluster);
        var cache = new StoreCache(node.Store.Unrestricted, TimeProvider.System);

        await StarvedPool.DuringAsync(() =>
        {
            for (var i = 0; i < 3; i++)
            {
                var usage = Announced(node, UsageAnnouncement.MetadataKey);
                cache.Set($"{i}", new byte[UsageAnnouncement.Step], new DistributedCacheEntryOptions());
                StarvedPool.WaitUntil(() => Announced(node, UsageAnnouncement.MetadataKey) != usage);
            }

            StarvedPool.WaitUntil(() => Announced(node, NodeCoordination.Role.Keys.Announcement) is not null);
        });
    }

    internal static async Task Leader_is_cancelled_at_a_handover()
    {
        await using var cluster = NewCluster();
        var node = await AddVoterAsync(cluster);
        var term = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = node.Locks.LeadAsync("job", (_, token) =>
        {
            term.TrySetResult(token);
            return Task.Delay(Timeout.Infinite, token);
        });
        var leading = await term.Task.InTime();

        await StarvedPool.DuringAsync(() =>
        {
            Assert.True(node.Locks.HandOver("job"));
            StarvedPool.WaitUntil(() => leading.IsCancellationRequested);
        });
    }

    internal static async Task Lock_is_lost_when_the_pump_ends()
    {
        await using var cluster = NewCluster();
        var node = await AddVoterAsync(cluster);

        await StarvedPool.DuringAsync(() =>
        {
            var held = node.Locks.TryAcquire("job", Patience)!;
            using var derived = CancellationTokenSource.CreateLinkedTokenSource(held.Lost);
            node.Coordination.Host!.Register.Pump.Stop();
            StarvedPool.WaitUntil(() => derived.IsCancellationRequested);
        });
    }

    /// <summary>One caller reads the table, and the other waits for it. Each read times out, and is repeated after a pause.</summary>
    internal static async Task First_callers_outlast_a_table_without_a_majority()
    {
        using var voterGoesOn = new ManualResetEventSlim();
        await using var cluster = NewCluster();
        var voter = await AddVoterAsync(cluster);
        var node = await cluster.JoinAsync(voter, static options => options.Table = WithoutVote());

        await StarvedPool.DuringAsync(() =>
        {
            voter.TableOrNull!.Agreement.Pump.Post((_, _) => voterGoesOn.Wait());
            Task[] callers = [AcquireAsync("first"), AcquireAsync("second")];
            Thread.Sleep(ShortTimeout * 4);
            voterGoesOn.Set();
            StarvedPool.WaitUntil(() => callers.All(static caller => caller.IsCompleted));
            Task.WaitAll(callers);
        });

        Task AcquireAsync(string name) => StarvedPool.OnOwnThreadAsync(() => Assert.NotNull(node.Locks.TryAcquire(name, Timeout.InfiniteTimeSpan)));
    }

    internal static async Task Voter_repeats_a_failed_opening()
    {
        var logs = new LogLines();
        await using var cluster = NewCluster();

        // With a directory too, or the vote would move to the second node.
        var first = await AddVoterAsync(cluster, options => options.Table!.DataDirectory = cluster.DirectoryOf("first"));
        var directory = cluster.DirectoryOf("second");
        var table = new TableOptions { Founding = TableFounding.Never, Votes = true, DataDirectory = directory };
        var second = await cluster.JoinAsync(first, options => options.Table = table, logs);
        var obstacle = Path.Combine(directory, OutdatedMark.LockStoreFolder);
        await File.WriteAllTextAsync(obstacle, "a file in place of the folder", Token);

        await StarvedPool.DuringAsync(() =>
        {
            Assert.NotNull(first.Locks.TryAcquire("job", Patience));
            StarvedPool.WaitUntil(() => logs.Count(NotOpened) > 0);
            File.Delete(obstacle);
            StarvedPool.WaitUntil(() => second.Coordination.Host is not null);
        });
    }

    internal static async Task Client_keeps_trying_to_replace_a_lost_store()
    {
        var logs = new LogLines();
        await using var cluster = NewCluster();
        var voter = await AddVoterAsync(cluster, static options => options.SilenceTimeout = null);
        var member = await cluster.JoinAsync(voter, static options => options.SilenceTimeout = null);
        await cluster.AddAloneAsync(
            options =>
            {
                options.Client = true;
                options.Seeds.Add(LocalCluster.Address(member));
                options.Table = WithoutVote();
            },
            logs);
        var client = cluster[^1];
        await using var held = await client.Locks.AcquireAsync("job", cancellationToken: Token).InTime();

        await StarvedPool.DuringAsync(() =>
        {
            var failures = logs.Count(NotOpened);
            voter.TableOrNull!.Agreement.Pump.Stop();
            voter.Runtime.Pump.Stop();
            StarvedPool.WaitUntil(() => logs.Count(NotOpened) >= failures + 3);
        });
    }

    /// <summary>A voter saves its copy before it votes for a successor.</summary>
    internal static async Task Copy_of_the_store_is_saved_on_the_calling_thread()
    {
        await using var cluster = NewCluster();
        var node = await AddVoterAsync(cluster);
        await node.Store.SetAsync("key", "value", cancellationToken: Token);
        var state = node.Coordination.Host!.Register.Held!.State;
        var file = cluster.DirectoryOf("copy.backup");

        await StarvedPool.DuringAsync(() =>
        {
            var saving = NodeCoordination.Role.Export.WriteAsync(state, file, DateTimeOffset.UnixEpoch);
            Assert.True(saving.IsCompletedSuccessfully);
        });
    }

    private static LocalCluster NewCluster() => new() { StopsAtOnce = true };

    private static TableOptions WithoutVote() => new() { Founding = TableFounding.Never, Votes = false, OperationTimeout = ShortTimeout };

    private static async Task<GossipNode> AddVoterAsync(LocalCluster cluster, Action<GossipOptions>? configure = null)
    {
        var node = await cluster.AddAsync(options =>
        {
            options.Table = new TableOptions { InitialNodes = 1, OperationTimeout = Patience };
            configure?.Invoke(options);
        });
        await node.Table.ReadAllAsync(Token);
        return node;
    }

    private static MetadataValue? Announced(GossipNode node, string key) =>
        node.View.Local.SystemMetadata.TryGetValue(key, out MetadataValue value) ? value : default(MetadataValue?);
}
