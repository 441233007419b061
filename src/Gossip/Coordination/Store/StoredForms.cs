using System.Globalization;
using Gossip.Codecs;
using Gossip.Messaging;

namespace Gossip.Coordination;

/// <summary>Encodes the values of entries, and chooses which forms of a silo's value the store keeps. Thread-safe.</summary>
internal sealed class StoredForms(MessageTypeRegistry types, Func<StoreFacts> readFacts)
{
    /// <summary>A smaller gain is not worth a layout of which version 0.5 reads only the MessagePack.</summary>
    private const int MinSharedBytes = 256;

    /// <summary>A second form of at most this part of the first is kept however full the store is.</summary>
    private const int NegligiblePart = 32;

    /// <summary>A whole number becomes text, which an increment can change, unless its type is registered.</summary>
    public MessagePayload Encode<T>(T value)
    {
        if (value is sbyte or byte or short or ushort or int or uint or long or (ulong and <= (ulong)long.MaxValue) && types.NumberOrNull<T>() is null)
        {
            return MessagePayload.FromText(string.Create(CultureInfo.InvariantCulture, $"{value}"));
        }

        var payload = types.EncodeValue(value, ValueUse.Stored).Payload;
        return value is not MessagePayload && payload.Bundle is { Orleans.IsEmpty: false, FirstObject: not null } bundle ? Choose<T>(bundle) : payload;
    }

    private MessagePayload Choose<T>(PayloadBundle bundle)
    {
        var facts = readFacts();
        if (bundle is { BypassesConverter: true, WasOrleansOnly: false })
        {
            types.Warnings.Warn(typeof(T), RuleDifference.StoredByConverter);
            return bundle.Common;
        }

        if (facts is { HasOlderReader: true, HasSiloOf04: false, IsHalfFull: false })
        {
            return new(bundle); // as version 0.5 writes it
        }

        var sharedBytes = bundle.Orleans.Length < MinSharedBytes ? 0 : SharedTexts.Find(bundle).Sum(static text => text.Length);
        var isWorthSharing = sharedBytes >= MinSharedBytes;
        if (!isWorthSharing && !facts.IsHalfFull && !bundle.WasOrleansOnly)
        {
            return new(bundle); // most values, and they need no trial
        }

        if (!types.IsCommonExact<T>(bundle))
        {
            return new(bundle with { Layout = LayoutOfNeededForms(bundle, facts, isWorthSharing) });
        }

        // Orleans' form of this value serves only a later version of its type, such as one with a renamed member.
        if (facts.IsHalfFull && (bundle.Orleans.Length - sharedBytes) * NegligiblePart > bundle.Common.Size)
        {
            types.Warnings.Warn(typeof(T), RuleDifference.StoredByName);
            return bundle.Common;
        }

        return new(bundle with { Layout = isWorthSharing ? StoredLayout.Shared : StoredLayout.Whole });
    }

    /// <summary>Chooses for a value that MessagePack would change. Older silos must find Orleans' form where their version had it.</summary>
    private static StoredLayout LayoutOfNeededForms(PayloadBundle bundle, StoreFacts facts, bool isWorthSharing)
    {
        if (facts is { HasOlderReader: true, HasSiloOf04: false })
        {
            return StoredLayout.Whole;
        }

        if (bundle.WasOrleansOnly)
        {
            return StoredLayout.OrleansFirst;
        }

        return facts.IsHalfFull && isWorthSharing ? StoredLayout.Shared : StoredLayout.Whole;
    }
}
