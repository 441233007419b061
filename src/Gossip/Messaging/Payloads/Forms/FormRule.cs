using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>A form, and what the log must say about it.</summary>
internal readonly record struct FormChoice(ValueForm Form, RuleDifference? Cost = null);

/// <summary>Chooses the forms of a silo's value. Pure. The tables in <c>docs/features/codecs.md</c> show the same to users.</summary>
internal static class FormRule
{
    /// <summary>Gets the form that stays where a limit or a receiver allows only one.</summary>
    public static MessagePayload SingleFormOf(PayloadBundle bundle) =>
        bundle is { MayNeedOrleans: true, Orleans.IsEmpty: false } ? new(PayloadKind.Orleans, bundle.Orleans) : bundle.Common;

    /// <summary>Gets the payload of a message for its receiver.</summary>
    public static MessagePayload ForReceiver(PayloadBundle bundle, ReadableForm readable) => readable switch
    {
        ReadableForm.Bundle => new(BundleFormat.Kind, BundleFormat.Encode(bundle)),
        ReadableForm.Single => SingleFormOf(bundle),
        _ => bundle.Common,
    };

    /// <summary>Chooses for a payload that is stored without its type, such as a received message. It keeps its layout if it may.</summary>
    public static ValueForm ForEncoded(PayloadBundle bundle) => bundle switch
    {
        { MayNeedOrleans: true, FirstObject: null } => ValueForm.OrleansFirst,
        { MayNeedOrleans: true } => bundle.Layout,
        { FirstObject: null } or { BypassesConverter: true } => ValueForm.CommonOnly,
        _ => bundle.Layout,
    };

    /// <summary>Chooses for a value that contains an object, and is stored with its type.</summary>
    public static FormChoice ForStore(in ValueFacts value, StoreFacts store)
    {
        var bundle = value.Bundle;
        if (bundle is { BypassesConverter: true, MayNeedOrleans: false })
        {
            return new(ValueForm.CommonOnly, RuleDifference.StoredByConverter);
        }

        var isUsual = !value.HasLongTexts && !bundle.MayNeedOrleans;
        if (store.Fill == StoreFill.Low && (isUsual || store.Readers == StoreReaders.NeedWhole))
        {
            return new(ValueForm.Whole);
        }

        if (value.ReadCommon(bundle) == CommonReading.Same)
        {
            return SaveRoom(value, store);
        }

        if (store.Readers == StoreReaders.NeedWhole)
        {
            return new(ValueForm.Whole);
        }

        if (bundle.MayNeedOrleans)
        {
            return new(ValueForm.OrleansFirst);
        }

        return new(store.Fill == StoreFill.Half && value.HasLongTexts ? ValueForm.Shared : ValueForm.Whole);
    }

    /// <summary>Orleans' form of this value serves only a later version of its type, such as one with a renamed member.</summary>
    private static FormChoice SaveRoom(in ValueFacts value, StoreFacts store)
    {
        if (store.Fill != StoreFill.Low && !value.IsSecondFormNegligible)
        {
            return new(ValueForm.CommonOnly, RuleDifference.StoredByName);
        }

        return new(value.HasLongTexts ? ValueForm.Shared : ValueForm.Whole);
    }
}
