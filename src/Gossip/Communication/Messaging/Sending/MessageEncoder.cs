using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Turns a payload into a message for the network.</summary>
internal sealed class MessageEncoder(INodeContext host, PayloadCompression compression)
{
    /// <summary>Gets the payload as it travels, compressed if that is allowed and useful.</summary>
    public MessagePayload ContentFor(ReadOnlySpan<Target.Recipient> to, in MessagePayload payload, bool mayCompress) =>
        mayCompress ? compression.CompressFor(to, BundleFormat.Close(payload)) : BundleFormat.Close(payload);

    /// <summary>Prepares a message. Headers are encoded here, outside any lock, because reading their dictionary can run user code.</summary>
    public LaneMessage EncodeReliable(int type, in MessagePayload payload, SendOptions options, PartList list) =>
        Encode(MessageMode.Reliable, type, payload, list, new(options.Headers, options.Origin, options.Election), options.Timeout, options.HopsOfSend());

    /// <inheritdoc cref="EncodeReliable"/>
    public LaneMessage EncodeRequest(int type, in MessagePayload payload, RequestOptions options, TimeSpan timeout, PartList list) =>
        Encode(MessageMode.Request, type, payload, list, new(options.Headers, Origin: null, options.Election), timeout, HandlerCall.HopsOfSend);

    private LaneMessage Encode(MessageMode mode, int type, in MessagePayload payload, PartList list, Extras extras, TimeSpan timeout, int hops)
    {
        if (extras is { Headers: null, Origin: null, Election: null } && list.IsEmpty)
        {
            return new LaneMessage(mode, type, payload, timeout, hops);
        }

        var tail = PartSender.GetTail(payload, list);
        var created = host.TimeProvider.GetUtcNow();
        return new(Envelope.EncodeBody(mode, type, tail, created, extras.Headers, timeout, list, hops, extras.Origin, extras.Election));
    }

    /// <summary>What the short form of a message has no room for.</summary>
    private readonly record struct Extras(IReadOnlyDictionary<string, string>? Headers, ForwardedOrigin? Origin, string? Election);
}
