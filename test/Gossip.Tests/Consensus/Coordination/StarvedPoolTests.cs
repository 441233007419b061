using Gossip.Hosting;
using Gossip.Primitives;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Medallion.Threading;
using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>A whole cluster in a process whose thread pool runs nothing at all.</summary>
[Real]
public sealed class StarvedPoolTests
{
    private const string Setting = "GOSSIP_TEST_STARVED_WAY";

    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Way.Sockets)]
    [InlineData(Way.Tls)]
    public async Task Locks_and_the_cache_work_without_the_thread_pool(Way way)
    {
        var (exitCode, output) = await ChildTest.RunAsync(typeof(StarvedPoolTests), nameof(Starved_process), (Setting, $"{way}"));
        Assert.True(exitCode == 0, output);
    }

    internal static async Task Starved_process()
    {
        Assert.True(Enum.TryParse<Way>(Environment.GetEnvironmentVariable(Setting), out var way));
        var directory = Directory.CreateTempSubdirectory("gossip-starved-");
        try
        {
            await using var cluster = new LocalCluster(options => way.Apply(options));
            for (var i = 0; i < 4; i++)
            {
                var table = new TableOptions { LeaseTime = LeaseTime, OperationTimeout = Patience, DataDirectory = Path.Combine(directory.FullName, $"{i}") };
                table.InitialNodes = i < 3 ? 3 : 0;
                await cluster.AddAsync(
                    options => (options.Table, options.Profile, options.Client, options.SilenceTimeout) = (table, GossipProfile.Lan, i == 3, null));
            }

            await Task.WhenAll(cluster.Nodes.Select(static node => node.Table.ReadAllAsync(Token)));
            await StarvedPool.OnOwnThreadAsync(() => UseWhileStarved([.. cluster.Nodes]));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Work_that_the_last_thread_of_the_pool_queues_still_runs()
    {
        var (exitCode, output) = await ChildTest.RunAsync(typeof(StarvedPoolTests), nameof(Process_with_one_pool_thread), (Setting, "1"));
        Assert.True(exitCode == 0, output);
    }

    internal static async Task Process_with_one_pool_thread()
    {
        using var ran = new ManualResetEventSlim();
        Assert.True(await Task.Run(
            () =>
            {
                ThreadPool.GetMaxThreads(out var maxThreads, out _);
                Assert.True(ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1));
                ran.Wait(TimeSpan.FromSeconds(0.5), Token); // the pool's other threads notice the cap
                Scheduler.OwnThreads.Queue(new WorkItem(ran.Set));
                var hasRun = ran.Wait(Patience, Token);
                ThreadPool.SetMaxThreads(maxThreads, 1);
                return hasRun;
            },
            Token));
    }

    private static void UseWhileStarved(GossipNode[] nodes)
    {
        using var starved = new StarvedPool();
        var (ann, bob) = (new GossipLockProvider(nodes[3].Locks), new GossipLockProvider(nodes[1].Locks));

        // The first use: the lock store is created, and its voters open their directories.
        using (var handle = ann.AcquireLock("job", Patience, Token))
        {
            var lost = handle.HandleLostToken;
            Assert.Null(bob.TryAcquireLock("job", cancellationToken: Token));
            Assert.Throws<TimeoutException>(() => bob.AcquireLock("job", LeaseTime * 1.5, Token));
            Assert.False(lost.IsCancellationRequested);
        }

        using var held = nodes[1].Locks.TryAcquire("job", Patience, cancellationToken: Token)!;

        // More than a socket's buffers take at once.
        var (cache, value) = (new StoreCache(nodes[2].Store.Unrestricted, TimeProvider.System), new byte[60_000]);
        for (var i = 0; i < 40; i++)
        {
            cache.Set($"{i}", value, new DistributedCacheEntryOptions());
        }

        Assert.Equal(value, new StoreCache(nodes[3].Store.Unrestricted, TimeProvider.System).Get("39"));
        Assert.All(nodes[..3], static node => Assert.Equal(3, node.View.Present.Count()));

        // A posted message waits for the pool, until a later one takes it along. So the statuses of the cache's package get through.
        var (arrived, posting) = (new ManualResetEventSlim(), System.Diagnostics.Stopwatch.StartNew());
        nodes[1].Messages.HandleInline(MessageTypeNumber.FirstUser, (_, _) => arrived.Set());
        while (!arrived.Wait(TimeSpan.FromMilliseconds(100), Token))
        {
            Assert.True(nodes[0].Messages.TryPost(nodes[1].Id, MessageTypeNumber.FirstUser, MessagePayload.Empty) && posting.Elapsed < Patience);
        }

        using var derived = CancellationTokenSource.CreateLinkedTokenSource(held.Lost);
        held.Dispose();
        Assert.True(derived.Token.WaitHandle.WaitOne(Patience));
    }
}
