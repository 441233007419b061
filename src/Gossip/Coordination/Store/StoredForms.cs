using System.Globalization;
using Gossip.Codecs;
using Gossip.Messaging;

namespace Gossip.Coordination;

/// <summary>Encodes the values of entries, in the forms that the <see cref="FormRule"/> chooses. Thread-safe.</summary>
internal sealed class StoredForms(MessageTypeRegistry types, Func<StoreFacts> readFacts)
{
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
        var sharedBytes = bundle.Orleans.Length < ValueFacts.MinSharedBytes ? 0 : SharedTexts.Find(bundle).Sum(static text => text.Length);
        var choice = FormRule.ForStore(new ValueFacts(bundle, sharedBytes, types.TryCommon<T>), readFacts());
        if (choice.Cost is { } cost)
        {
            types.Warnings.Warn(typeof(T), cost);
        }

        return choice.Form == ValueForm.CommonOnly ? bundle.Common : new(bundle with { Layout = choice.Form });
    }
}
