using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The clients of one member.</summary>
/// <param name="Polling">The clients whose contact is that member.</param>
/// <param name="Others">The other clients that are connected to it.</param>
[WireMessage]
internal sealed partial record ClientList(
    [Field(1, MaxCount = ClientList.MaxClients)] ImmutableArray<NodeInstance> Polling,
    [Field(2, MaxCount = ClientList.MaxClients)] ImmutableArray<NodeInstance> Others)
{
    /// <summary>The number of the request for this list.</summary>
    public const int RequestType = 36;

    /// <summary>Four times the connections that a node accepts.</summary>
    public const int MaxClients = 16384;
}

/// <summary>A message that a member sends to some of its clients for another node. The headers travel as those of the request.</summary>
[WireMessage]
internal sealed partial record ClientMessage(
    [Field(1, MaxCount = ClientList.MaxClients)] ImmutableArray<NodeInstance> Clients,
    [Field(2)] int Type,
    [Field(3)] int Codec,
    [Field(4)] ReadOnlyMemory<byte> Payload,
    [Field(5)] TimeSpan Timeout,
    [Field(6)] Delivery Delivery,
    [Field(7)] QueueFullMode WhenFull,
    [Field(8)] bool MayCompress)
{
    public const int RequestType = 37;

    public byte[] Encode() => WireEncoding.Encode(this, Write);

    /// <summary>Refuses reserved type numbers, so that no node can make a member send the library's own messages.</summary>
    private bool IsWellFormed()
    {
        var isOpenType = Type is (>= MessageTypeNumber.FirstLibrary and <= MessageTypeNumber.Max) or >= MessageTypeNames.First;
        var hasKnownOptions = Enum.IsDefined(Delivery) && Enum.IsDefined(WhenFull);
        return isOpenType && hasKnownOptions && Codec is > 0 and <= MessageTypeRegistry.MaxCodec;
    }
}

/// <summary>The reply to a <see cref="ClientMessage"/>. It leaves out clients that are not connected to the member.</summary>
[WireMessage]
internal sealed partial record ClientOutcomes([Field(1, MaxCount = ClientList.MaxClients)] ImmutableArray<ClientOutcome> Outcomes);

/// <summary>The outcome of a <see cref="ClientMessage"/> at one client.</summary>
[WireMessage]
internal sealed partial record ClientOutcome(
    [Field(1)] NodeInstance Client, [Field(2)] SendOutcome Outcome, [Field(3, MaxBytes = ClientOutcome.MaxErrorBytes)] string? Error)
{
    /// <summary>Shorter than the error of a single message, because one reply has those of thousands of clients.</summary>
    public const int MaxErrorBytes = 256;

    private bool IsWellFormed() => Enum.IsDefined(Outcome);
}

/// <summary>The node whose message a member forwards to its clients.</summary>
/// <param name="Node">That node.</param>
/// <param name="IsMember">Whether it is a member, so that a client which does not know it yet soon will.</param>
[WireMessage]
internal sealed partial record ForwardedOrigin([Field(1)] NodeInstance Node, [Field(2)] bool IsMember);
