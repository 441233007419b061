namespace Gossip.Messaging;

/// <summary>Turns the payload of a message or request into what its recipients read.</summary>
internal sealed class MessageEncoder(PayloadReaders readers, PayloadCompression compression, TimeProvider time)
{
    /// <summary>Gets the payload for recipients that read the same form.</summary>
    public MessagePayload ContentFor(ReadOnlySpan<Target.Recipient> to, in MessagePayload payload, bool mayCompress) =>
        mayCompress ? compression.CompressFor(to, readers.For(to[0], payload)) : readers.For(to[0], payload);

    /// <summary>Prepares a message. Headers are encoded here, outside any lock, because reading their dictionary can run user code.</summary>
    public LaneMessage Encode(
        MessageMode mode, int type, in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout, PartList list) =>
        headers is null && list.IsEmpty
            ? new LaneMessage(mode, type, payload, timeout)
            : new LaneMessage(Envelope.EncodeBody(mode, type, PartSender.GetTail(payload, list), time.GetUtcNow(), headers, timeout, list));
}
