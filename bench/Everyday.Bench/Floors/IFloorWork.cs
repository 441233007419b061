using Gossip.Messaging;

namespace Everyday.Bench.Floors;

/// <summary>What the frames of a <see cref="FloorSide"/> carry.</summary>
internal interface IFloorWork
{
    /// <summary>Does what the metrics do for one call.</summary>
    CallMeasurement Measure();

    /// <summary>Writes a frame for a number of calls, and returns its size.</summary>
    int Write(Span<byte> frame, int calls);

    /// <summary>Does the sender's own share, while the receivers do theirs.</summary>
    void OnSent(ReadOnlySpan<byte> frame);

    /// <summary>Handles a received frame, and returns the number of its calls.</summary>
    ValueTask<int> HandleAsync(ReadOnlySpan<byte> frame);
}
