using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>A form, and what the log must say about it.</summary>
internal readonly record struct FormChoice(ValueForm Form, RuleDifference? Cost = null);

/// <summary>Chooses the forms of a silo's value. Pure. <c>docs/internals/feature-internals.md</c> has the tables.</summary>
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

    /// <summary>Chooses for a write that has exceeded a limit. Older readers see in this layout what <see cref="SingleFormOf"/> would leave.</summary>
    public static ValueForm ForLimit(PayloadBundle bundle) => bundle switch
    {
        { Layout: not ValueForm.Whole } => bundle.Layout,
        { MayNeedOrleans: true } => ValueForm.OrleansFirst,
        _ => ValueForm.Shared,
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
        if (store.Fill < StoreFill.Half && (isUsual || store.Readers == StoreReaders.NeedWhole))
        {
            return new(ValueForm.Whole);
        }

        var reading = value.ReadCommon(bundle);
        var smallest = Smallest(value, reading, store.Fill);
        if (IsReadWellByAll(smallest, bundle, reading, store.Readers))
        {
            return new(smallest, smallest == ValueForm.CommonOnly ? RuleDifference.StoredByName : null);
        }

        if (store.Readers != StoreReaders.ReadAll)
        {
            return new(ValueForm.Whole, smallest == ValueForm.OrleansFirst ? RuleDifference.StoredCommonFirst : null);
        }

        return new(smallest, smallest == ValueForm.CommonOnly ? RuleDifference.StoredWithoutRoom : RuleDifference.StoredCompact);
    }

    /// <summary>Chooses the smallest form that serves the nodes of this version.</summary>
    private static ValueForm Smallest(in ValueFacts value, CommonReading reading, StoreFill fill)
    {
        if (reading == CommonReading.Changed && value.Bundle.MayNeedOrleans)
        {
            return ValueForm.OrleansFirst;
        }

        // While there is room, Orleans' form stays for a read as a base type, and for a later version of the type with a renamed member.
        var endOfBoth = value.Bundle.HasBases ? StoreFill.High : StoreFill.Half;
        if (reading != CommonReading.Changed && fill >= endOfBoth && !value.IsSecondFormNegligible)
        {
            return ValueForm.CommonOnly;
        }

        return value.HasLongTexts ? ValueForm.Shared : ValueForm.Whole;
    }

    /// <summary>Whether a form also serves the silos that see only its first part. A read as a base type needs both parts.</summary>
    private static bool IsReadWellByAll(ValueForm form, PayloadBundle bundle, CommonReading reading, StoreReaders readers) => (form, readers) switch
    {
        (ValueForm.Whole, _) => true,
        (ValueForm.OrleansFirst, StoreReaders.NeedOrleansFirst) => true,
        (ValueForm.OrleansFirst, StoreReaders.NeedWhole) => false,
        (ValueForm.OrleansFirst, _) => !bundle.HasBases,
        _ => reading == CommonReading.Same && !bundle.HasBases,
    };
}
