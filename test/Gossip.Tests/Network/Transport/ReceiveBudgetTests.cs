using System.Net.Sockets;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>The memory that all connections share for unfinished frames.</summary>
[Real]
public sealed class ReceiveBudgetTests
{
    private const int MiB = 1 << 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Strangers_share_half_and_peers_wait_in_order_unless_their_frame_is_modest()
    {
        var budget = new ReceiveBudget(16 * MiB);
        var rooms = Enumerable.Range(0, 6).Select(static _ => new ReceiveBudget.Reservation()).ToList();
        Assert.True(budget.TryResize(rooms[0], 8 * MiB, isUnauthenticated: true));
        var stranger = budget.GrowAsync(rooms[1], MiB, isUnauthenticated: true);
        Assert.True(budget.TryResize(rooms[2], 6 * MiB, isUnauthenticated: false));
        var large = budget.GrowAsync(rooms[3], 4 * MiB, isUnauthenticated: false);

        Assert.False(budget.TryResize(rooms[4], MiB, isUnauthenticated: false));
        Assert.True(budget.TryResize(rooms[5], ReceiveBudget.ModestBytes, isUnauthenticated: false));
        budget.Release(rooms[2]);
        Assert.True(large.IsCompleted);
        Assert.False(stranger.IsCompleted);
        budget.Release(rooms[0]);
        Assert.True(stranger.IsCompleted);
        Assert.False(budget.HasWaiting);
    }

    [Fact]
    public async Task Unfinished_frames_are_refused_by_name_while_a_peer_sends_large_ones()
    {
        await using var node = LoopbackNode.Start(static options => options with { ReceiveBytes = 8 * MiB, FirstFrameTimeout = TimeSpan.FromSeconds(2) });
        await using var friend = LoopbackNode.Start();
        friend.Transport.TrySendFrame(node.Endpoint, [1]);
        await node.Sink.Frames.NextAsync();
        byte[] unfinished = [.. FrameDecoderTests.LengthPrefix(MiB - 100), .. new byte[2 * FrameDecoder.InitialSize]];
        List<Socket> strangers = [];
        try
        {
            for (var i = 0; i < 20; i++)
            {
                strangers.Add(await node.ConnectStrangerAsync());
                await strangers[^1].SendAsync(unfinished, Token);
            }

            friend.Transport.TrySendFrame(node.Endpoint, new byte[MiB]);

            Assert.Equal(MiB, (await node.Sink.Frames.NextAsync()).Packet.Length);
            Assert.Contains("8 MiB that all connections share", (await node.Sink.Disconnects.NextAsync()).Error!.Message, StringComparison.Ordinal);
        }
        finally
        {
            strangers.ForEach(static stranger => stranger.Dispose());
        }
    }

    [Fact]
    public async Task Peers_that_together_exceed_the_limit_take_turns_and_lose_nothing()
    {
        const int Frames = 12;
        await using var node = LoopbackNode.Start(static options => options with { ReceiveBytes = 2 * MiB });
        var peers = Enumerable.Range(0, 6).Select(static _ => LoopbackNode.Start()).ToList();
        var random = new Random(3);
        var sent = 0L;
        foreach (var peer in peers.SelectMany(static peer => Enumerable.Repeat(peer, Frames)))
        {
            var size = random.Next(3) == 0 ? random.Next(1, 40_000) : random.Next(MiB / 2);
            Assert.True(peer.Transport.TrySendFrame(node.Endpoint, new byte[size + 1]));
            sent += size + 1;
        }

        var received = 0L;
        for (var i = 0; i < peers.Count * Frames; i++)
        {
            received += (await node.Sink.Frames.NextAsync()).Packet.Length;
        }

        Assert.Equal(sent, received);
        Assert.Equal(0, node.Counters.ConnectionsClosed.Value);
        await Task.WhenAll(peers.Select(static peer => peer.DisposeAsync().AsTask()));
    }
}
