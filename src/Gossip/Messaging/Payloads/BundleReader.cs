using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>Reads a value of two forms on a node with Orleans. Orleans' form decides, and the common one supplies what that cannot. Thread-safe.</summary>
/// <param name="orleans">Orleans' serializer.</param>
/// <param name="readCommon">Reads the common form.</param>
/// <param name="contained">The type, and the types within it.</param>
/// <param name="warnings">The warnings.</param>
internal sealed class BundleReader<T>(TypeCheckingCodec orleans, Func<PayloadBundle, T> readCommon, Type[] contained, RuleWarnings warnings)
{
    /// <summary>The order of parameters is checked in this many values, and then ever more rarely, because the check reads the common form too.</summary>
    private const int FirstChecks = 16;

    private readonly bool _carriesAll = Array.TrueForAll(contained, OrleansFields.AreAllCarried);
    private readonly string[] _parameters = Array.ConvertAll(OrleansFields.PositionalOf(typeof(T)), static property => property.Name);
    private long _reads;

    public T Read(PayloadBundle bundle, ValueUse use)
    {
        var reads = ++_reads; // a lost count does no harm
        if (_parameters.Length > 1 && (reads <= FirstChecks || long.IsPow2(reads)))
        {
            CheckOrder(bundle);
        }

        T value;
        try
        {
            value = orleans.DecodeUnchecked<T>(bundle.Orleans);
        }
        catch (PayloadException e) when (e.InnerException is TypeLoadException && !bundle.MayNeedOrleans)
        {
            return readCommon(bundle); // the writer has its own copy of a type, in an assembly that this program lacks
        }

        var needsFilling = use == ValueUse.Stored && !(_carriesAll && OrleansFields.AreAllCarried(value!.GetType()));
        return needsFilling ? Fill(value, bundle) : value;
    }

    /// <summary>Finds out what a silo gets from the common form alone.</summary>
    public CommonReading TryCommon(PayloadBundle bundle)
    {
        var replacedBefore = DefaultComparers.Replaced;
        if (!IsCommonExact(bundle))
        {
            return CommonReading.Changed;
        }

        return DefaultComparers.Replaced == replacedBefore ? CommonReading.Same : CommonReading.SameWithDefaultComparers;
    }

    /// <summary>Whether the common form alone gives the same value, as far as Orleans can tell.</summary>
    private bool IsCommonExact(PayloadBundle bundle)
    {
        try
        {
            return IsWrittenAs(readCommon(bundle), bundle.Orleans, namesType: bundle.HasBases);
        }
        catch (PayloadException)
        {
            return false;
        }
    }

    /// <summary>Only the common form has the members without <c>[Id]</c>. A program that reads an entry and writes it again must not erase them.</summary>
    private T Fill(T value, PayloadBundle bundle)
    {
        T copy;
        try
        {
            copy = readCommon(bundle);
        }
        catch (PayloadException)
        {
            WarnOfUnfilled();
            return value; // the type has changed in a way that only Orleans can follow
        }

        var carried = orleans.Write(value, namesType: false).Encoded;
        var filler = new MemberFiller();
        object filled = value!;
        filler.Fill(filled, copy);
        if (!filler.IsComplete && IsWrittenAs(copy, carried))
        {
            return copy;
        }

        // Surrogates and settings of the build let Orleans carry fields that their attributes do not show.
        var isUnchanged = IsWrittenAs((T)filled, carried);
        if (!filler.IsComplete || !isUnchanged)
        {
            WarnOfUnfilled();
        }

        return isUnchanged ? (T)filled : orleans.DecodeUnchecked<T>(bundle.Orleans);
    }

    private void WarnOfUnfilled()
    {
        var withoutId = contained.SelectMany(OrleansFields.Of).Where(static field => field.Role == FieldRole.WithoutId);
        warnings.WarnOfMembers(typeof(T), RuleDifference.UnfilledMember, withoutId.Select(static field => field.Name));
    }

    private bool IsWrittenAs(T value, ReadOnlyMemory<byte> expected, bool namesType = false) =>
        orleans.Write(value, namesType).Encoded.Span.SequenceEqual(expected.Span);

    private void CheckOrder(PayloadBundle bundle)
    {
        try
        {
            var names = (bundle.Common.ReadValue() as IDictionary<string, object?>)?.Keys ?? [];
            var theirs = names.Intersect(_parameters, StringComparer.Ordinal).ToArray();
            var isReordered = !theirs.SequenceEqual(_parameters.Intersect(theirs, StringComparer.Ordinal), StringComparer.Ordinal);
            if (isReordered && !IsCommonExact(bundle)) // attributes can reorder the names too
            {
                warnings.Warn(typeof(T), RuleDifference.ParameterOrder);
            }
        }
        catch (PayloadException)
        {
            // A common form that cannot be read without its type shows no order.
        }
    }
}
