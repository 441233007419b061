using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>The answer to a request to open a stream. The numeric values are part of the wire format.</summary>
internal enum StreamOpenResult
{
    Accepted = 1,
    NoHandler = 2,
    Refused = 4,
}

/// <summary>The message that accepts or refuses a stream.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct StreamAnswer
{
    /// <summary>The node and generation that opened the stream, and the number of the stream.</summary>
    [Inline]
    public DeliveryAddress Address { get; init; }

    [Field(4)]
    public StreamOpenResult Verdict { get; init; }

    /// <summary>The initial flow-control credit: the number of bytes that the opening side may send before it is granted more.</summary>
    [Field(5)]
    public int Window { get; init; }

    public string Reason => UntrustedText.Clean(System.Text.Encoding.UTF8.GetString(ReasonBytes));

    [Field(6, IsOptional = true, Max = MessageLimits.MaxErrorBytes, SkipsOtherTypes = true)]
    private ReadOnlySpan<byte> ReasonBytes { get; init; }

    public static void Write(ref WireWriter writer, in DeliveryAddress address, StreamOpenResult verdict, int window, string? reason) =>
        Write(ref writer, new() { Address = address, Verdict = verdict, Window = window, ReasonBytes = System.Text.Encoding.UTF8.GetBytes(reason ?? "") });

    private bool IsWellFormed() => Address.Sequence != 0 && Enum.IsDefined(Verdict);
}
