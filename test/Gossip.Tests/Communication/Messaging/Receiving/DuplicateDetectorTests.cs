using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Receiving;

public class DuplicateDetectorTests
{
    private static readonly NodeInstance A = new(new NodeId(1), 1);

    private readonly MessagingCounters _counters = new();

    [Fact]
    public void Number_is_new_once_in_each_space_and_never_below_the_window()
    {
        var windows = new DuplicateDetector(_counters);
        Assert.True(windows.TryAdmit(A, SequenceSpace.Frame, 2000));
        Assert.True(windows.TryAdmit(A, SequenceSpace.Datagram, 2000));
        Assert.True(windows.TryAdmit(A, SequenceSpace.Frame, 2000 - DuplicateDetector.Size + 1));
        Assert.False(windows.TryAdmit(A, SequenceSpace.Frame, 2000));
        Assert.Equal((1, 0), (_counters.Duplicates.Value, _counters.Dropped.Value));
        Assert.False(windows.TryAdmit(A, SequenceSpace.Frame, 2000 - DuplicateDetector.Size));
        Assert.Equal((1, 1), (_counters.Duplicates.Value, _counters.Dropped.Value));
    }

    [Fact]
    public void The_least_recently_used_window_is_forgotten()
    {
        var windows = new DuplicateDetector(_counters, capacity: 2);
        var (b, c) = (new NodeInstance(new NodeId(2), 1), new NodeInstance(new NodeId(3), 1));

        Assert.Equal(
            [true, true, false, true, false, true],
            new[] { A, b, A, c, A, b }.Select(sender => windows.TryAdmit(sender, SequenceSpace.Frame, 1)).ToArray());
    }

    [Fact]
    public void Sequence_is_new_for_exactly_one_of_many_threads()
    {
        var windows = new DuplicateDetector(_counters);
        Parallel.For(0, 4000, i => windows.TryAdmit(A, SequenceSpace.Frame, 1 + (ulong)(i / 8)));
        Assert.Equal(4000 - 500, _counters.Duplicates.Value);
    }
}
