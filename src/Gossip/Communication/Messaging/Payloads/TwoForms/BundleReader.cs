using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>Reads what versions 0.5 to 0.12 wrote in two forms. Orleans' form decides, and the common one supplies what that lacks.</summary>
/// <param name="orleans">Orleans' serializer.</param>
/// <param name="bundle">The two forms.</param>
/// <param name="readCommon">Reads the common form.</param>
internal readonly struct BundleReader<T>(TypeCheckingCodec orleans, PayloadBundle bundle, Func<T> readCommon)
{
    public T Read(ValuePurpose use)
    {
        T value;
        try
        {
            value = orleans.DecodeUnchecked<T>(bundle.Orleans);
        }
        catch (PayloadException e) when (e.InnerException is TypeLoadException && !bundle.MayNeedOrleans)
        {
            return readCommon(); // the writer has its own copy of a type, in an assembly that this program lacks
        }

        return use == ValuePurpose.Stored ? Fill(value) : value;
    }

    /// <summary>Only the common form has the members that had no <c>[Id]</c>. A program that reads an entry and writes it again must not erase them.</summary>
    private T Fill(T value)
    {
        T copy;
        try
        {
            copy = readCommon();
        }
        catch (PayloadException)
        {
            return value; // the type has changed in a way that only Orleans can follow
        }

        var carried = Write(value, namesType: false);
        var hasChanged = !carried.AsSpan().SequenceEqual(bundle.Orleans.Span) && !Write(value, namesType: true).AsSpan().SequenceEqual(bundle.Orleans.Span);
        var filler = new MemberFiller(commonForm: default);
        object filled = value!;
        filler.Fill(filled, copy);
        if (!filler.IsComplete && IsWrittenAs(copy, carried))
        {
            return copy;
        }

        // Surrogates and settings of the build let Orleans carry fields that their attributes do not show.
        filled = IsWrittenAs((T)filled, carried) ? filled : orleans.DecodeUnchecked<T>(bundle.Orleans)!;
        if (hasChanged)
        {
            new MemberFiller(bundle.Common.Encoded).Fill(filled, copy);
        }

        return (T)filled;
    }

    private bool IsWrittenAs(T value, byte[] expected) => Write(value, namesType: false).AsSpan().SequenceEqual(expected);

    private byte[] Write(T value, bool namesType)
    {
        using var buffer = PayloadBuffer.Rent();
        orleans.Write(buffer, value, namesType);
        return buffer.Written.ToArray();
    }
}
