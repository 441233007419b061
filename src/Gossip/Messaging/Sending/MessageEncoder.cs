using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Turns a payload into what each recipient reads. A payload without a bundle has only one form.</summary>
internal sealed class MessageEncoder(INodeContext host, LaneTable lanes, PayloadCompression compression, MessagingOptions options)
{
    /// <summary>A sixteenth of a limit is room for the topic or the list of clients around a payload.</summary>
    private const int WrappingShare = 16;

    private readonly long _maxSize = Math.Min(options.MessageSizeLimit.Bytes, options.MaxInflatedSize ?? int.MaxValue);
    private bool _hasWarned;

    /// <summary>Gets the payload for recipients that read the same form, compressed if that is allowed and useful.</summary>
    public MessagePayload ContentFor(ReadOnlySpan<Target.Recipient> to, in MessagePayload payload, bool mayCompress) =>
        mayCompress ? compression.CompressFor(to, FormFor(to[0], payload)) : FormFor(to[0], payload);

    /// <summary>Prepares a message. Headers are encoded here, outside any lock, because reading their dictionary can run user code.</summary>
    public LaneMessage Encode(
        MessageMode mode, int type, in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout, int hops, PartList list) =>
        headers is null && list.IsEmpty
            ? new LaneMessage(mode, type, payload, timeout, hops)
            : new(Envelope.EncodeBody(mode, type, PartSender.GetTail(payload, list), host.TimeProvider.GetUtcNow(), headers, timeout, list, hops));

    public LaneMessage EncodeReliable(int type, in MessagePayload payload, SendOptions options, PartList list)
    {
        var hops = options.HopsOfSend();
        if (options.Origin is null)
        {
            return Encode(MessageMode.Reliable, type, payload, options.Headers, options.Timeout, hops, list);
        }

        var tail = PartSender.GetTail(payload, list);
        var created = host.TimeProvider.GetUtcNow();
        return new(Envelope.EncodeBody(MessageMode.Reliable, type, tail, created, options.Headers, options.Timeout, list, hops, options.Origin));
    }

    /// <summary>Gets the uncompressed payload in the form that a node reads.</summary>
    public MessagePayload FormFor(NodeId node, in MessagePayload payload) =>
        payload.Bundle is null ? payload : FormFor(Target.Recipient.InView(lanes.Routing.View, node).ResolveClient(host.Clients), payload);

    /// <inheritdoc cref="FormFor(NodeId, in MessagePayload)"/>
    public MessagePayload FormFor(in Target.Recipient recipient, in MessagePayload payload) =>
        payload.Bundle is { } bundle ? payload.WithContent(FormRule.ForReceiver(bundle, FormOf(recipient))) : payload;

    /// <summary>Whether the recipients other than this node need different forms, as they can during an upgrade.</summary>
    public bool FormsDiffer(ReadOnlySpan<Target.Recipient> recipients, in MessagePayload payload)
    {
        recipients = recipients is [{ IsLocal: true }, .. var others] ? others : recipients;
        for (var i = payload.Bundle is null ? recipients.Length : 1; i < recipients.Length; i++)
        {
            if (!recipients[i].IsLocal && FormOf(recipients[i]) != FormOf(recipients[0]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a payload has no bundle, or one within the limits.</summary>
    public bool Fits(in MessagePayload payload, bool isOneFrame) => payload.Bundle is not { } bundle || bundle.Size <= LimitOf(isOneFrame);

    /// <summary>Reduces a bundle that exceeds a limit to one form, because the limits are promised for the value.</summary>
    public MessagePayload Fit(int type, in MessagePayload payload, bool isOneFrame)
    {
        if (Fits(payload, isOneFrame) || payload.Bundle is not { } bundle)
        {
            return payload;
        }

        if (!bundle.Orleans.IsEmpty && !bundle.MayNeedOrleans && !Interlocked.Exchange(ref _hasWarned, true))
        {
            var limit = $"Both have {bundle.Size} bytes, and {LimitOf(isOneFrame)} fit.";
            host.Logger.OrleansFormLeftOut($"A message of type {MessageTypeNames.Describe(type)}", limit);
        }

        return payload.WithContent(FormRule.SingleFormOf(bundle));
    }

    private long LimitOf(bool isOneFrame) =>
        (Math.Min(_maxSize, isOneFrame ? MessageLimits.MaxPayloadSize : _maxSize) * (WrappingShare - 1) / WrappingShare) - BundleFormat.MaxFraming;

    private ReadableForm FormOf(in Target.Recipient recipient)
    {
        if (recipient.Member is { } member)
        {
            return ReadableForms.OfMember(member);
        }

        var client = recipient.Instance;
        return lanes.ReadsBundles(client.Id) ? ReadableForm.Bundle : ReadableForms.OfClient(host.ClientDirectory.CapabilitiesOf(client));
    }
}
