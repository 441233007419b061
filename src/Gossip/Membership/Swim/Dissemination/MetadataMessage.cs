using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Writes a member's metadata entries into a packet, as one <see cref="MessageKind.Facts"/> message.</summary>
internal static class MetadataMessage
{
    /// <summary>The bytes reserved for <see cref="WireWriter.End"/>, which needs a longer length prefix if the body exceeds 127 bytes.</summary>
    private const int LengthReserve = 4;

    /// <summary>Writes as many of the metadata entries after <paramref name="since"/> as fit. See <see cref="MetadataSet.WriteDelta"/>.</summary>
    public static DeltaWritten Write(ref WireWriter writer, Member member, ref MetadataPosition since)
    {
        if (writer.Remaining < MetadataDelta.MaxHeaderSize + (2 * LengthReserve))
        {
            return DeltaWritten.Nothing;
        }

        var mark = writer.Begin((int)MessageKind.Facts);
        writer.ReserveTail(LengthReserve);
        var written = member.Metadata.WriteDelta(ref writer, member.Instance, ref since);
        writer.ReserveTail(-LengthReserve);
        writer.End(mark);
        return written;
    }
}
