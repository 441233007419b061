using System.Net;
using System.Net.Sockets;
using Gossip.Swim;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests that a stop or a leave of <c>NodeRuntime</c> completes despite hung handlers and pending operations.</summary>
[Real]
public sealed class StopTests
{
    private const int TextType = 300;
    private static readonly TimeSpan ShortStop = TimeSpan.FromSeconds(1);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hung_handler_does_not_prevent_the_leave_message()
    {
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAloneAsync();
        var node = await cluster.JoinAsync(other, options => options.StopTimeout = ShortStop);
        var handling = new TaskCompletionSource();
        var never = new TaskCompletionSource();
        using var handler = node.Messages.Handle(TextType, async (_, _) =>
        {
            handling.SetResult();
            await never.Task;
        });
        _ = other.Messages.SendAsync(Target.Node(node.Id), TextType, MessagePayload.FromText("hello"), cancellationToken: Cancellation).AsTask();
        await handling.Task.InTime();

        await node.StopAsync(Cancellation).InTime();

        // The leave message was acknowledged before the stop ended, so no probe is needed.
        await other.SeesAsync(node.Id, MemberState.Left);
        Assert.Equal(GossipNodeState.Stopped, node.State);
        never.SetResult();
    }

    [Fact]
    public async Task Stop_ends_an_unanswered_join()
    {
        using var silent = Listen();
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync(options => options.Profile = GossipProfile.Wan);
        var join = node.JoinAsync([silent.LocalEndPoint!.ToString()!], Cancellation);
        using var connection = await silent.AcceptAsync(Cancellation);
        Assert.False(join.IsCompleted);

        await node.StopAsync(Cancellation).InTime();

        Assert.Equal(JoinFailure.Stopped, Assert.Single(await join.InTime()).Failure);
    }

    [Fact]
    public async Task Stop_ends_a_start_in_progress()
    {
        using var silent = Listen();
        await using var cluster = new LocalCluster();
        var node = GossipNode.Create(cluster.Options(options =>
        {
            options.Profile = GossipProfile.Wan;
            options.Seeds.Add(silent.LocalEndPoint!.ToString()!);
        }));
        var start = node.StartAsync(Cancellation);
        using var connection = await silent.AcceptAsync(Cancellation);
        Assert.Equal(GossipNodeState.Starting, node.State);

        await node.StopAsync(Cancellation).InTime();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start.InTime());
        Assert.Equal(GossipNodeState.Stopped, node.State);
    }

    [Fact]
    public async Task Leave_with_a_cancelled_token_still_leaves()
    {
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAloneAsync();
        var node = await cluster.JoinAsync(other);

        await Record.ExceptionAsync(() => node.LeaveAsync(new CancellationToken(canceled: true)).InTime());

        Assert.Equal(GossipNodeState.Left, node.State);
        await node.SeesAsync(node.Id, MemberState.Left);
        await other.SeesAsync(node.Id, MemberState.Left);

        // It refuses all packets now. Others may still send to it, so no other node may take its port.
        var refused = await node.Runtime.Pump.CallAsync(
            (engine, now) =>
            {
                var before = engine.PacketsRefused;
                engine.OnPacket(now, default, new byte[1]);
                engine.OnPacket(now, default, Ping(other, node));
                return engine.PacketsRefused - before;
            },
            Cancellation);
        Assert.Equal(2, refused);
    }

    [Fact]
    public async Task Ticks_end_when_the_node_stops()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync();
        await using var ticks = node.TicksAsync(TimeSpan.FromDays(1), Cancellation).GetAsyncEnumerator(Cancellation);
        var next = ticks.MoveNextAsync().AsTask();
        Assert.False(next.IsCompleted);

        await node.StopAsync(Cancellation).InTime();

        Assert.False(await next.InTime());
    }

    private static byte[] Ping(GossipNode from, GossipNode to) => TestPacket.Of(
        from.Instance,
        (ref WireWriter writer) =>
            new ProbeMessage { Sequence = 1, Target = to.Instance }.Write(ref writer, MessageKind.Ping),
        from.Runtime.Identity.ClusterHash);

    private static Socket Listen()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        return socket;
    }
}
