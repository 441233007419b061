using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Chooses the form of a payload for each receiver. A payload without a bundle has only one.</summary>
internal sealed class PayloadReaders(INodeContext host, LaneTable lanes, MessagingOptions options)
{
    /// <summary>A sixteenth of a limit is room for the topic or the list of clients around a payload.</summary>
    private const int WrappingShare = 16;

    private readonly long _maxSize = Math.Min(options.MessageSizeLimit.Bytes, options.MaxInflatedSize ?? int.MaxValue);
    private bool _hasWarned;

    /// <summary>Gets the payload that goes to a node on the wire.</summary>
    public MessagePayload For(NodeId node, in MessagePayload payload) =>
        payload.Bundle is null ? payload : For(Target.Recipient.InView(lanes.Audience.View, node).ResolveClient(host.Clients), payload);

    /// <inheritdoc cref="For(NodeId, in MessagePayload)"/>
    public MessagePayload For(in Target.Recipient recipient, in MessagePayload payload) => payload.Bundle is not { } bundle ? payload
        : payload.WithContent(FormOf(recipient) switch
        {
            ReadableForm.Bundle => new(BundleFormat.Kind, BundleFormat.Encode(bundle)),
            ReadableForm.Single => bundle.SingleForm,
            _ => bundle.Common,
        });

    /// <summary>Whether the recipients other than this node need different forms, as they can during an upgrade.</summary>
    public bool Differ(ReadOnlySpan<Target.Recipient> recipients, in MessagePayload payload)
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

        if (!bundle.Orleans.IsEmpty && !bundle.WasOrleansOnly && !Interlocked.Exchange(ref _hasWarned, true))
        {
            var limit = $"Both have {bundle.Size} bytes, and {LimitOf(isOneFrame)} fit.";
            host.Logger.OrleansFormLeftOut($"A message of type {MessageTypeNames.Describe(type)}", limit);
        }

        return payload.WithContent(bundle.SingleForm);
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
        return lanes.ReadsBundles(client.Id) ? ReadableForm.Bundle : ReadableForms.OfClient(host.ClientDirectory.AbilitiesOf(client));
    }
}
