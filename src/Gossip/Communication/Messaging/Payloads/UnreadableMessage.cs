using System.Text;
using Gossip.Codecs;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A received value that this node cannot read. In a rollout, that is mostly a type or a case that only the sender has yet.</summary>
internal static class UnreadableMessage
{
    /// <summary>The part of the text by which a sender knows that no handler got the value.</summary>
    public const string Mark = "The receiver may be older than the sender";

    public static T Decode<T>(MessageTypeRegistry types, in MessagePayload payload)
    {
        try
        {
            return types.Decode<T>(payload);
        }
        catch (PayloadException cause)
        {
            throw Describe(typeof(T), payload.Bundle, cause);
        }
    }

    /// <summary>The serializer's text for an unknown case misleads: it names only the base, and calls that abstract.</summary>
    private static PayloadException Describe(Type wanted, PayloadBundle? bundle, PayloadException cause)
    {
        var name = bundle is { OwnName.IsEmpty: false } ? UntrustedText.Clean(Encoding.UTF8.GetString(bundle.OwnName.Span)) : TypeNames.Of(wanted);
        var isUnknownCase = name != TypeNames.Of(wanted) && ApplicationTypes.FindDerived(wanted, TypeNames.NumberOf(name)) is null;
        return isUnknownCase
            ? new PayloadException($"The receiver does not know the type '{name}' as a kind of '{TypeNames.Of(wanted)}'. {Mark}.")
            : new PayloadException($"The receiver cannot read a value of type '{name}'. {Mark}. {cause.Message}", cause.InnerException);
    }
}
