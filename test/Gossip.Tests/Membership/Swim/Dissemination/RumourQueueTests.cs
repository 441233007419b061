using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

public class RumourQueueTests
{
    private const int MaxCount = 4;
    private const int MaxBytes = 100;
    private const int Limit = 3;

    [Fact]
    public void Least_often_sent_rumours_come_first()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        queue.Add(Key(1));
        queue.Add(Key(2));
        Assert.Equal([1], Offer(queue, room: 1));
        queue.Add(Key(3));

        Assert.Equal([2, 3, 1], Offer(queue, room: 3));
    }

    [Fact]
    public void Rumour_is_dropped_at_the_transmission_limit()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        queue.Add(Key(1));
        for (var i = 0; i < Limit; i++)
        {
            Assert.Equal([1], Offer(queue, room: 1));
        }

        Assert.Empty(Offer(queue, room: 1));
        Assert.Equal(0, queue.Count);
    }

    [Fact]
    public void Repeated_rumour_replaces_the_old_one_and_resets_its_count()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        queue.Add(Key(1), new MetadataPosition(5, 0));
        Offer(queue, room: 1);

        queue.Add(Key(1), new MetadataPosition(9, 0));
        Assert.Equal(1, queue.Count);
        Assert.True(queue.TryGet(Key(1), out var rumour));
        Assert.Equal(new MetadataPosition(5, 0), rumour.Since);
        for (var i = 0; i < Limit; i++)
        {
            Assert.Equal([1], Offer(queue, room: 1));
        }

        Assert.Equal(0, queue.Count);
    }

    [Fact]
    public void Full_queue_evicts_the_most_often_sent_rumour()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        queue.Add(Key(1));
        queue.Add(Key(2));
        Offer(queue, room: 2);
        queue.Add(Key(3));
        queue.Add(Key(4));
        Assert.False(queue.HasRoom(0));
        queue.Add(Key(5));

        Assert.Equal(1, queue.Evicted);
        Assert.Equal([3, 4, 5, 2], Offer(queue, room: MaxCount));
    }

    [Fact]
    public void Rumour_payloads_are_bounded_in_bytes()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        queue.Add(Key(1), payload: new byte[60]);
        queue.Add(Key(2), payload: new byte[40]);
        Assert.Equal(MaxBytes, queue.Bytes);
        Assert.False(queue.HasRoom(1));

        queue.Add(Key(3), payload: new byte[50]);
        Assert.Equal(90, queue.Bytes);
        Assert.Equal([2, 3], Offer(queue, room: 3));

        Assert.True(queue.Remove(Key(2)));
        Assert.False(queue.Remove(Key(2)));
        Assert.Equal(50, queue.Bytes);
    }

    [Fact]
    public void Unwritten_rumours_do_not_count_as_sent_and_obsolete_ones_end()
    {
        var queue = new RumourQueue(MaxCount, MaxBytes);
        for (var slot = 1; slot <= 3; slot++)
        {
            queue.Add(Key(slot));
        }

        var state = 0;
        queue.Fill(ref state, Limit, static (ref _, in rumour) => rumour.Key.Slot switch
        {
            1 => RumourResult.DoesNotFit,
            2 => RumourResult.Withheld,
            _ => RumourResult.Obsolete,
        });

        Assert.Equal(2, queue.Count);
        Assert.True(queue.TryGet(Key(1), out var first));
        Assert.True(queue.TryGet(Key(2), out var second));
        Assert.Equal((0, 0), (first.Transmissions, second.Transmissions));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Rumours_have_the_same_order_as_in_a_plain_list_at_any_size(ulong seed)
    {
        const int Steps = 3000;
        const int Slots = 1000; // many times the initial size of the queue, so that it grows
        const int Calm = 500; // now and then all rumours end, and what a large queue took is given back
        var random = new SeededRandom(seed);
        var queue = new RumourQueue(int.MaxValue, int.MaxValue);
        List<(int Slot, int Transmissions)> plain = [];
        for (var step = 1; step <= Steps; step++)
        {
            var slot = random.Next(Slots);
            var (known, room) = (plain.RemoveAll(rumour => rumour.Slot == slot) > 0, step % Calm == 0 ? int.MaxValue : random.Next(4));
            if (random.Next(3) == 0)
            {
                Assert.Equal(known, queue.Remove(Key(slot)));
            }
            else
            {
                queue.Add(Key(slot));
                plain.Add((slot, 0));
            }

            for (var round = 0; round < (room == int.MaxValue ? Limit : 1); round++)
            {
                var expected = plain.OrderBy(rumour => rumour.Transmissions).Take(room).ToList(); // which keeps the order of equals
                Assert.Equal(expected.Select(rumour => rumour.Slot), Offer(queue, room));
                plain =
                [
                    .. plain.Except(expected),
                    .. expected.Select(rumour => (rumour.Slot, rumour.Transmissions + 1)).Where(rumour => rumour.Item2 < Limit),
                ];
            }

            Assert.Equal(plain.Count, queue.Count);
            Assert.True(room < int.MaxValue || queue.Count == 0);
        }
    }

    private static RumourKey Key(int slot) => new(RumourKind.Member, slot, default, 0);

    /// <summary>Offers the rumours to a packet that has room for some; the slots of those it took.</summary>
    private static List<int> Offer(RumourQueue queue, int room)
    {
        List<int> taken = [];
        var state = (Taken: taken, Room: room);
        queue.Fill(ref state, Limit, static (ref state, in rumour) =>
        {
            if (state.Taken.Count == state.Room)
            {
                return RumourResult.DoesNotFit;
            }

            state.Taken.Add(rumour.Key.Slot);
            return RumourResult.Written;
        });
        return taken;
    }
}
