using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

public sealed class MissingBroadcastsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromTicks(100);

    private readonly MissingBroadcasts _wanted = new();
    private Instant _now;

    [Fact]
    public void Broadcast_is_requested_from_one_member_at_a_time()
    {
        Note(1, 'b');
        Note(1, 'c');
        Assert.Equal(_now, _wanted.NextDeadline);
        var one = Assert.Single(Ask('c'));
        Note(1, 'd');
        Note(1, 'c'); // it was asked, and may just be slow

        _now += Timeout - TimeSpan.FromTicks(1);
        Assert.Empty(Take());
        _now += TimeSpan.FromTicks(1);
        Assert.Same(one, Assert.Single(Take()));
        Assert.Equal(TestNodes.Id('d'), one.Holder);
    }

    [Fact]
    public void Unavailable_broadcast_is_forgotten_until_announced_again()
    {
        Note(1, 'b');
        for (var i = 0; i < BroadcastLimits.MaxAttempts; i++)
        {
            Assert.Single(Ask('b'));
            _now += Timeout;
        }

        Assert.Empty(Take());
        Assert.Equal((0, Instant.Never), (_wanted.Count, _wanted.NextDeadline));
        Note(1, 'b');
        Assert.Single(Take());
    }

    [Theory]
    [InlineData(false, BroadcastLimits.MaxSmallInFlight)]
    [InlineData(true, BroadcastLimits.MaxLargeInFlight)]
    public void Open_requests_are_limited_and_each_arrival_allows_another(bool isLarge, int most)
    {
        for (ulong i = 1; i <= (ulong)most + 2; i++)
        {
            Note(i, 'b', isLarge);
        }

        var asked = Ask('b');
        Assert.Equal(most, asked.Count);
        Assert.Empty(Take());
        Assert.Equal(_now + Timeout, _wanted.NextDeadline);

        Assert.NotNull(_wanted.Remove(asked[0].Origin, asked[0].Sequence, _now));
        Assert.Equal(_now, _wanted.NextDeadline);
        Assert.Single(Ask('b'));
        Assert.Empty(Take());

        _now += Timeout; // the others are asked for again, and share the room with the last one
        Assert.Equal(most, Take().Count);
    }

    [Fact]
    public void Requests_on_a_lost_stream_are_repeated_at_once()
    {
        Note(1, 'b');
        Note(2, 'c');
        Ask('b');
        _wanted.OnConnectionLost(TestNodes.Endpoint('c'), _now);
        Assert.Empty(Take());
        _wanted.OnConnectionLost(TestNodes.Endpoint('b'), _now);
        Assert.Equal(2, Take().Count);
    }

    [Fact]
    public void Number_of_wanted_broadcasts_is_bounded()
    {
        for (ulong i = 1; i <= BroadcastLimits.MaxWanted + 1; i++)
        {
            Note(i, 'b');
        }

        Assert.Equal(BroadcastLimits.MaxWanted, _wanted.Count);
        _wanted.Clear();
        Assert.Equal((0, Instant.Never), (_wanted.Count, _wanted.NextDeadline));
    }

    private void Note(ulong sequence, char holder, bool isLarge = false) =>
        _wanted.Add(TestNodes.Instance('a'), sequence, TestNodes.Id(holder), isLarge, isOffered: false, _now);

    private List<MissingBroadcast> Take()
    {
        List<MissingBroadcast> due = [];
        _wanted.TakeDue(_now, due);
        return due;
    }

    private List<MissingBroadcast> Ask(char member)
    {
        var due = Take();
        due.ForEach(one => _wanted.OnRequested(one, TestNodes.Id(member), TestNodes.Endpoint(member), _now + Timeout));
        return due;
    }
}
