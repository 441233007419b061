using System.Net;
using System.Net.Sockets;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

[Real]
public sealed class FailureTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Failed_pump_stops_the_node_and_ends_all_pending_calls()
    {
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        silent.Listen();
        var clock = new BreakableClock();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(cluster.Options(options => options.Profile = GossipProfile.Wan), clock, Cancellation);
        var address = node.View.Local.Address;
        var join = node.JoinAsync([silent.LocalEndPoint!.ToString()!], Cancellation);
        using var connection = await silent.AcceptAsync(Cancellation);
        await using var ticks = node.TicksAsync(TimeSpan.FromDays(1), Cancellation).GetAsyncEnumerator(Cancellation);
        var tick = ticks.MoveNextAsync().AsTask();
        var changes = Task.Run(
            async () =>
            {
                await foreach (var _ in node.WatchAsync(Cancellation))
                {
                }
            },
            Cancellation);

        clock.Broken = true;
        var call = node.AddTagAsync("late", Cancellation);

        await Assert.ThrowsAsync<GossipStateException>(() => call.InTime());
        await Awaiting.UntilAsync(() => node.State == GossipNodeState.Stopped);
        Assert.Equal(JoinFailure.Stopped, Assert.Single(await join.InTime()).Failure);
        Assert.False(await tick.InTime());
        await changes.InTime();
        await Assert.ThrowsAsync<GossipStateException>(() => node.AddTagAsync("later", Cancellation));

        // The port can be taken again, by TCP and UDP.
        var successor = await cluster.AddAloneAsync(options => options.BindAddress = address.ToString());
        Assert.Equal(address, successor.View.Local.Address);
    }

    /// <summary>The system's clock, which the test can make fail.</summary>
    private sealed class BreakableClock : TimeProvider
    {
        public volatile bool Broken;

        public override DateTimeOffset GetUtcNow() => Broken ? throw new NotSupportedException("The clock is broken.") : base.GetUtcNow();
    }
}
