using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>A node that stops or leaves while its application uses a lock.</summary>
[Virtual]
public sealed class LockStopTests
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Lock_passes_on_when_the_work_has_ended_and_not_before(bool isLeader, bool stops)
    {
        await using var nodes = await CoordinationNodes.StartAsync();

        // Neither limit can pass during the test, so only the end of the work frees the lock.
        await using var node = await StartHolderAsync(nodes, stopTimeout: TimeSpan.FromHours(1), leaseTime: TimeSpan.FromMinutes(5));
        var work = isLeader ? node.Locks.LeadAsync("job", (_, end) => WorkAsync(end), cancellationToken: Token) : HoldAsync(node);
        await _begun.Task.InTime();
        var next = nodes[1].Locks.AcquireAsync("job", cancellationToken: Token);

        var stopping = stops ? node.StopAsync(Token) : node.LeaveAsync(Token);
        await _cancelled.Task.InTime();
        Assert.Null(await nodes[2].Locks.TryAcquireAsync("job", TimeSpan.FromSeconds(1), cancellationToken: Token));
        Assert.False(next.IsCompleted || stopping.IsCompleted);

        _mayEnd.SetResult();
        await Task.WhenAll(stopping, next).InTime();
        Assert.Equal(isLeader, await Record.ExceptionAsync(() => work.InTime()) is GossipStateException);
    }

    [Fact]
    public async Task Leader_finishes_its_fenced_writes_during_the_stop()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await using var node = await StartHolderAsync(nodes, stopTimeout: TimeSpan.FromHours(1), leaseTime: TimeSpan.FromMinutes(5));
        _mayEnd.SetResult();
        var work = node.Locks.LeadAsync(
            "job",
            async (leadership, end) =>
            {
                await WorkAsync(end);
                await using var inner = await node.Locks.AcquireAsync("report", cancellationToken: Token);
                await node.Store.SetAsync("batch", "done", new() { While = leadership }, Token);
            },
            cancellationToken: Token);
        await _begun.Task.InTime();

        await node.StopAsync(Token).InTime();

        await Assert.ThrowsAsync<GossipStateException>(() => work);
        Assert.Equal("done", await CoordinationNodes.GetAsync(nodes[0], "batch"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lock_of_work_that_does_not_end_is_not_released(bool isLeader)
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        using var log = new LogLines();
        await using var node = await StartHolderAsync(nodes, stopTimeout: TimeSpan.FromSeconds(1), leaseTime: TimeSpan.FromMinutes(5), log);
        _ = isLeader ? node.Locks.LeadAsync("job", (_, end) => WorkAsync(end), cancellationToken: Token) : HoldAsync(node);
        await _begun.Task.InTime();

        await node.StopAsync(Token).InTime();

        await _cancelled.Task.InTime();
        Assert.Null(await nodes[1].Locks.TryAcquireAsync("job", TimeSpan.FromSeconds(1), cancellationToken: Token));
        Assert.Equal(1, log.Count("lock(s), including 'job'. Other nodes"));
    }

    [Fact]
    public async Task Leader_that_watches_only_its_lock_has_time_to_end()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await using var node = await StartHolderAsync(nodes, stopTimeout: TimeSpan.FromSeconds(20), leaseTime: TimeSpan.FromMinutes(5));
        _ = node.Locks.LeadAsync("job", (leadership, _) => WorkAsync(leadership.Lost), cancellationToken: Token);
        await _begun.Task.InTime();

        var stopping = node.StopAsync(Token);
        await _cancelled.Task.InTime();
        Assert.Null(await nodes[1].Locks.TryAcquireAsync("job", TimeSpan.FromSeconds(0.5), cancellationToken: Token));
        _mayEnd.SetResult();

        await Task.WhenAll(stopping, nodes[1].Locks.AcquireAsync("job", cancellationToken: Token)).InTime();
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(300, false)]
    public async Task Lock_that_is_in_use_at_a_leave_lasts_for_its_lease_although_the_node_rejoins(int leaseSeconds, bool expires)
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await using var node = await StartHolderAsync(nodes, stopTimeout: TimeSpan.FromSeconds(1), leaseTime: TimeSpan.FromSeconds(leaseSeconds));
        var held = await node.Locks.AcquireAsync("job", cancellationToken: Token);

        await node.LeaveAsync(Token).InTime();
        await node.JoinAsync([LocalCluster.Address(nodes[0])], Token);
        var again = node.Locks.AcquireAsync("job", cancellationToken: Token);

        if (expires)
        {
            await using var second = await again.InTime();
            Assert.True(second.Token > held.Token);
        }
        else
        {
            Assert.Null(await nodes[1].Locks.TryAcquireAsync("job", TimeSpan.FromSeconds(2), cancellationToken: Token));
            Assert.Equal(held.Token, (await nodes[1].Locks.FindAsync("job", Token))?.Token);
        }
    }

    private static Task<GossipNode> StartHolderAsync(LocalCluster nodes, TimeSpan stopTimeout, TimeSpan leaseTime, LogLines? log = null)
    {
        var options = nodes.Options();
        (options.StopTimeout, options.Table) = (stopTimeout, new TableOptions { Votes = false, LeaseTime = leaseTime });
        options.Seeds.Add(LocalCluster.Address(nodes[0]));
        return GossipNode.StartAsync(options, log, cancellationToken: Token);
    }

    private async Task HoldAsync(GossipNode node)
    {
        await using var held = await node.Locks.AcquireAsync("job", cancellationToken: Token);
        await WorkAsync(held.Lost);
    }

    private async Task WorkAsync(CancellationToken end)
    {
        _begun.SetResult();
        await Task.Delay(Timeout.Infinite, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _cancelled.SetResult();
        await _mayEnd.Task;
    }
}
