namespace Gossip.Messaging;

/// <summary>
/// Identifies the parts of a message or reply that is larger than a frame. The parts have equal size, and hold the whole payload except its tail,
/// which travels in the message itself. The default value means no parts.
/// </summary>
/// <param name="Id">The id that the sender gave the list. It is unique within one generation of the sender.</param>
/// <param name="Count">The number of parts.</param>
internal readonly record struct PartList(ulong Id, int Count)
{
    public bool IsEmpty => Count == 0;
}
