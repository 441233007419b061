using Gossip.ByteStreams;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Streams;

/// <summary>Idle streams keep their connection open. Nodes without streams run no timer.</summary>
[Real]
public sealed class StreamKeepAliveTests
{
    private const int Type = 144;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Pulse_runs_while_streams_exist_and_restarts_with_the_next()
    {
        var clock = new TestClock();
        var (beats, streams) = (0, 1);
        var pulse = new StreamKeepAlive(clock, () =>
        {
            beats++;
            return streams > 0;
        });
        Beat(expected: 0); // there is no stream

        pulse.Start();
        pulse.Start();
        Beat(expected: 1);
        Beat(expected: 2);
        streams = 0;
        Beat(expected: 3); // which finds nothing
        Beat(expected: 3);
        streams = 1;
        pulse.Start();
        Beat(expected: 4);
        pulse.Stop();
        pulse.Start();
        Beat(expected: 4);

        void Beat(int expected)
        {
            clock.Advance(StreamKeepAlive.Period);
            Assert.Equal(expected, beats);
        }
    }

    [Fact]
    public async Task Keep_alive_frame_is_sent_and_leaves_streams_unchanged()
    {
        await using var cluster = await LocalCluster.StartAsync(2, GossipProfile.Lan);
        var (a, b) = cluster.Pair();
        using var echo = b.Streams.Handle(Type, async (stream, token) => await stream.Input.CopyToAsync(stream.Output, token));
        Assert.False(a.Streams.Service.SendKeepAlives());
        await using var stream = await a.OpenAsync(b, Type);
        var frames = b.RuntimeOrNull!.Sockets.Counters.FramesIn.Value;
        Assert.True(a.Streams.Service.SendKeepAlives());
        await Awaiting.UntilAsync(() => b.RuntimeOrNull.Sockets.Counters.FramesIn.Value > frames);
        Assert.Equal(0, b.Streams.Service.Counters.Dropped.Value);

        await stream.Output.WriteAsync(new byte[] { 1 }, Token);
        await stream.Output.CompleteAsync();
        Assert.Equal([1], await stream.ReadAllAsync().InTime());
        await cluster.NothingLeftAsync();
    }
}
