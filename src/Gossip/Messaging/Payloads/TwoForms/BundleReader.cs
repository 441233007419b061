using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>Reads what versions 0.5 to 0.12 wrote in two forms. Orleans' form decides, and the common one supplies what that cannot.</summary>
/// <param name="orleans">Orleans' serializer.</param>
/// <param name="readCommon">Reads the common form.</param>
/// <param name="contained">The type, and the types within it.</param>
internal sealed class BundleReader<T>(TypeCheckingCodec orleans, Func<PayloadBundle, T> readCommon, Type[] contained)
{
    private readonly bool _carriesAll = Array.TrueForAll(contained, OrleansFields.AreAllCarried);

    public T Read(PayloadBundle bundle, ValueUse use)
    {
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
            return value; // the type has changed in a way that only Orleans can follow
        }

        var carried = MessagePayload.From(value, orleans).Encoded;
        var filler = new MemberFiller();
        object filled = value!;
        filler.Fill(filled, copy);
        if (!filler.IsComplete && IsWrittenAs(copy, carried))
        {
            return copy;
        }

        // Surrogates and settings of the build let Orleans carry fields that their attributes do not show.
        return IsWrittenAs((T)filled, carried) ? (T)filled : orleans.DecodeUnchecked<T>(bundle.Orleans);
    }

    private bool IsWrittenAs(T value, ReadOnlyMemory<byte> expected) => MessagePayload.From(value, orleans).Encoded.Span.SequenceEqual(expected.Span);
}
