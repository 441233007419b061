using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Streams;

/// <summary>The answer to a request to open a stream. The numeric values are part of the wire format.</summary>
internal enum StreamVerdict
{
    Accepted = 1,
    NoHandler = 2,
    Refused = 4,
}

/// <summary>The message that accepts or refuses a stream.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct StreamAnswer
{
    // Fields 1 to 3 belong to the address.
    private const int VerdictField = 4;
    private const int WindowField = 5;
    private const int ReasonField = 6;

    /// <summary>The node and generation that opened the stream, and the number of the stream.</summary>
    [Inline]
    public DeliveryAddress Address { get; init; }

    [Field(VerdictField)]
    public StreamVerdict Verdict { get; init; }

    /// <summary>The initial flow-control credit: the number of bytes that the opening side may send before it is granted more.</summary>
    [Field(WindowField)]
    public int Window { get; init; }

    public string Reason => UntrustedText.Clean(System.Text.Encoding.UTF8.GetString(ReasonBytes));

    [Field(ReasonField, Max = MessageLimits.MaxErrorBytes, SkipsOtherTypes = true)]
    private ReadOnlySpan<byte> ReasonBytes { get; init; }

    public static void Write(ref WireWriter writer, in DeliveryAddress address, StreamVerdict verdict, int window, string? reason)
    {
        address.Write(ref writer);
        writer.Number(VerdictField, (int)verdict);
        writer.Number(WindowField, window);
        if (reason is not null)
        {
            writer.Text(ReasonField, reason);
        }
    }

    private bool IsWellFormed() => Address.Sequence != 0 && Enum.IsDefined(Verdict);
}
