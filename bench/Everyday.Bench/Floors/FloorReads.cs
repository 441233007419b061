using Gossip.Messaging;

namespace Everyday.Bench.Floors;

/// <summary>Reads of the store. The caller has the value, and only asks the other voters whether it is current, so framing and dispatch add nothing.</summary>
internal sealed class FloorReads(Func<CallMeasurement> measure) : IFloorWork
{
    private const int QuestionSize = 64;

    public CallMeasurement Measure() => measure();

    public int Write(Span<byte> frame, int calls) => calls * QuestionSize;

    public void OnSent(ReadOnlySpan<byte> frame)
    {
        // Nothing is stored.
    }

    public ValueTask<int> HandleAsync(ReadOnlySpan<byte> frame) => new(frame.Length / QuestionSize);
}
