using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The first fields of a message: the target's id and generation, and the sequence number that pairs the message with its answer. They are written separately
/// from the body, so that one encoded body serves all targets.
/// </summary>
/// <param name="Target">The recipient. Its id is empty in a broadcast, which is for all members.</param>
/// <param name="Sequence">The number of the message.</param>
[WireMessage(IsDescribed = true)]
internal readonly partial record struct DeliveryAddress([Field(1, Generation = 2, IsOptional = true)] NodeInstance Target, [Field(3)] ulong Sequence)
{
    /// <summary>The largest size of these fields, in bytes.</summary>
    public const int MaxSize = 48;
}
