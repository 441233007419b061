using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>The message that opens a stream. Reading it allocates nothing. Its headers are decoded only when the stream is accepted.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct StreamOpen
{
    /// <summary>The node and generation that should accept the stream, and the number of the stream.</summary>
    [Inline]
    public DeliveryAddress Address { get; init; }

    [Field(4)]
    public int Type { get; init; }

    /// <summary>The initial flow-control credit: the number of bytes that the accepting side may send before it is granted more.</summary>
    [Field(5)]
    public int Window { get; init; }

    [Field(6)]
    public int Compression { get; init; }

    [Field(7)]
    public MessageHeaders Headers { get; init; }

    private bool IsWellFormed() => Address.Sequence != 0 && Type <= MessageTypeNumber.Max;
}
