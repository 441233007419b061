using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The stand-in that tests of the public types use behaves as a cluster does.</summary>
public sealed class MemoryCoordinationTests
{
    private readonly MemoryCoordination _cluster = new();

    [Fact]
    public async Task Lock_goes_to_the_next_node_after_a_release()
    {
        var (a, b) = (_cluster.AddNode(), _cluster.AddNode());
        var first = await a.AcquireAsync("x", LockSharing.Exclusive, Timeout.InfiniteTimeSpan, CancellationToken.None);
        Assert.Null(await b.AcquireAsync("x", LockSharing.Exclusive, TimeSpan.Zero, CancellationToken.None));
        var waiting = b.AcquireAsync("x", LockSharing.Exclusive, Timeout.InfiniteTimeSpan, CancellationToken.None);
        Assert.False(waiting.IsCompleted);

        await first!.ReleaseAsync();
        var second = await waiting;

        Assert.True(second!.Token > first.Token);
        Assert.Equal((false, true), (first.IsHeld, second.IsHeld));
    }

    [Fact]
    public async Task Lock_is_lost_when_the_lease_ends()
    {
        var node = _cluster.AddNode();
        var held = await node.AcquireAsync("x", LockSharing.Exclusive, Timeout.InfiniteTimeSpan, CancellationToken.None);
        var lost = new TaskCompletionSource();
        held!.Lost.Register(lost.SetResult);

        node.End();

        await lost.Task;
        Assert.False(held.IsHeld);
    }
}
