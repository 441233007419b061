using FsCheck.Fluent;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport.Web.Http;

/// <summary>Tests that bytes arrive once and in order when requests are lost, repeated or reordered.</summary>
public sealed class SendSequenceTests
{
    [Fact]
    public void Bytes_arrive_once_in_order_despite_lost_or_repeated_requests() =>
        Prop.ForAll<int, byte[]>((seed, data) =>
        {
            var model = new HttpModel(data, new Random(seed));
            for (var step = 0; step < 20 + (4 * data.Length); step++)
            {
                model.Step();
                Assert.True(data.AsSpan().StartsWith(model.Arrived.ToArray()), "What has arrived is no beginning of what was sent.");
            }

            model.Settle();
            return model.Arrived.SequenceEqual(data) && model.IsOver;
        }).CheckSeeded();

    [Fact]
    public void Acknowledgement_of_unsent_bytes_is_refused()
    {
        var sent = new SendSequence();
        sent.Add(10);
        Assert.False(sent.TryAcknowledge(11));
        Assert.False(sent.TryAcknowledge(-1));
        Assert.Equal((0, 10), (sent.Acknowledged, sent.Unacknowledged));
        Assert.True(sent.TryAcknowledge(7));
        Assert.True(sent.TryAcknowledge(3)); // an old acknowledgement
        Assert.Equal((7, 3), (sent.Acknowledged, sent.Unacknowledged));
    }

    [Fact]
    public void End_of_stream_is_acknowledged_like_a_byte()
    {
        var sent = new SendSequence();
        sent.Add(10);
        sent.End();
        Assert.True(sent.TryAcknowledge(10));
        Assert.Equal((false, 0), (sent.IsAcknowledged, sent.Unacknowledged));
        Assert.True(sent.TryAcknowledge(11));
        Assert.True(sent.IsAcknowledged);
        Assert.Throws<InvalidOperationException>(() => sent.Add(1));
    }

    [Theory]
    [InlineData(11, 1, false)] // a gap
    [InlineData(-1, 5, false)]
    [InlineData(0, 5, true)] // an end before what has arrived
    public void Invalid_segment_leaves_the_receiver_unchanged(long offset, int count, bool isLast)
    {
        var received = new ReceiveSequence();
        Assert.True(received.TryAdd(0, 10, isLast: false, out _));
        Assert.False(received.TryAdd(offset, count, isLast, out _));
        Assert.Equal((10, false), (received.Next, received.IsEnded));
    }

    [Theory]
    [InlineData(5, 5, true, true)] // again
    [InlineData(10, 0, true, true)]
    [InlineData(0, 3, false, true)]
    [InlineData(10, 1, false, false)]
    [InlineData(11, 0, false, false)]
    [InlineData(10, 1, true, false)]
    public void Receiver_refuses_new_bytes_after_the_end(long offset, int count, bool isLast, bool isTaken)
    {
        var received = new ReceiveSequence();
        Assert.True(received.TryAdd(0, 10, isLast: true, out _));
        Assert.Equal(isTaken, received.TryAdd(offset, count, isLast, out var known));
        Assert.Equal((11, true), (received.Next, received.IsEnded));
        Assert.True(!isTaken || known == count);
    }
}
