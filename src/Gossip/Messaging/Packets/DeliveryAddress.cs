using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The first fields of a message: the target's id and generation, and the sequence number that pairs the message with its answer. A reliable message in the
/// format without lanes also says how far it is ahead of the oldest message that still awaits its answer. These fields are written separately from the body,
/// so that one encoded body serves all targets.
/// </summary>
/// <param name="Target">The recipient. Its id is empty in a broadcast, which is for all members.</param>
/// <param name="Sequence">The number of the message.</param>
/// <param name="Ahead">The distance to <see cref="Oldest"/>.</param>
[WireMessage(IsDescribed = true)]
internal readonly partial record struct DeliveryAddress(
    [Field(1, Generation = 2, IsOptional = true)] NodeInstance Target, [Field(3)] ulong Sequence, [Field(12)] ulong Ahead = 0)
{
    /// <summary>The largest size of these fields, in bytes.</summary>
    public const int MaxSize = 48;

    /// <summary>
    /// The sequence number of the oldest reliable message to this target that still awaited its answer when this message was sent. At most
    /// <see cref="Sequence"/>.
    /// </summary>
    public ulong Oldest => Ahead < Sequence ? Sequence - Ahead : 1;
}
