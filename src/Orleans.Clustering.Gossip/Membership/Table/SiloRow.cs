using System.Text;
using Gossip;
using Gossip.Tables;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Serializes a silo's membership entry to the bytes of a table row, and back. The round trip is lossless: it preserves the order of suspicions, the
/// difference between a null list and an empty one, and times to the tick. Times are read back as UTC, which is how Orleans treats them.
/// </summary>
/// <remarks>
/// A later version can add fields in two places, and an update of the row keeps both. Bytes after the last field are skipped.
/// A suffix of the host name is kept as text, which Orleans only displays.
/// </remarks>
internal static class SiloRow
{
    private const byte Version = 1;
    private const int NullListCount = -1;

    /// <summary>
    /// The maximum number of suspicions (votes to declare the silo dead) per row. No silo collects that many, so a row with more is damaged.
    /// </summary>
    private const int MaxSuspicions = 4096;

    /// <summary>Gets the key of a silo's row: its address with its generation, so that a restarted silo has its own row.</summary>
    public static string KeyOf(SiloAddress silo) => silo.ToParsableString();

    /// <inheritdoc cref="LibraryRows.IsSilo"/>
    public static bool IsSilo(TableRow row) => LibraryRows.IsSilo(row.Key, row.Value.Span);

    public static byte[] Write(MembershipEntry entry)
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes, Encoding.UTF8))
        {
            writer.Write(Version);
            writer.Write(KeyOf(entry.SiloAddress));
            writer.Write((byte)entry.Status);
            writer.Write(entry.SuspectTimes?.Count ?? NullListCount);
            foreach (var (silo, time) in entry.SuspectTimes ?? [])
            {
                writer.Write(KeyOf(silo));
                writer.Write(time.Ticks);
            }

            writer.Write(entry.ProxyPort);
            WriteText(writer, entry.HostName);
            WriteText(writer, entry.SiloName);
            WriteText(writer, entry.RoleName);
            writer.Write(entry.UpdateZone);
            writer.Write(entry.FaultZone);
            writer.Write(entry.StartTime.Ticks);
            writer.Write(entry.IAmAliveTime.Ticks);
        }

        return bytes.ToArray();
    }

    /// <summary>Reads a row.</summary>
    /// <exception cref="InvalidDataException">The row is damaged, or has a later format.</exception>
    public static MembershipEntry Read(ReadOnlyMemory<byte> row) => Parse(row).Entry;

    /// <summary>Gets the bytes that a later version of this library has written after the known fields.</summary>
    /// <exception cref="InvalidDataException">The row is damaged, or has a later format.</exception>
    public static ReadOnlyMemory<byte> UnknownFieldsOf(ReadOnlyMemory<byte> row) => row[Parse(row).Length..];

    private static (MembershipEntry Entry, int Length) Parse(ReadOnlyMemory<byte> row)
    {
        try
        {
            using var reader = new BinaryReader(new ReadOnlyMemoryStream(row), Encoding.UTF8);
            if (reader.ReadByte() is var version && version != Version)
            {
                throw new InvalidDataException(
                    $"A silo's row in the membership table has format {version}, but this version of the library reads only {Version}. "
                    + "Upgrade all silos to the newest library version in use in the cluster.");
            }

            var entry = new MembershipEntry
            {
                SiloAddress = SiloAddress.FromParsableString(reader.ReadString()),
                Status = (SiloStatus)reader.ReadByte(),
                SuspectTimes = ReadSuspicions(reader),
                ProxyPort = reader.ReadInt32(),
                HostName = ReadText(reader)!,
                SiloName = ReadText(reader)!,
                RoleName = ReadText(reader),
                UpdateZone = reader.ReadInt32(),
                FaultZone = reader.ReadInt32(),
                StartTime = ReadTime(reader),
                IAmAliveTime = ReadTime(reader),
            };
            return (entry, (int)reader.BaseStream.Position);
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException or ArgumentException or IOException)
        {
            throw new InvalidDataException(
                "A silo's row in the membership table is damaged. Check whether the application or another program writes to the rows of silos.", e);
        }
    }

    private static List<Tuple<SiloAddress, DateTime>>? ReadSuspicions(BinaryReader reader)
    {
        var count = reader.ReadInt32();
        if (count == NullListCount)
        {
            return null;
        }

        if (count is < 0 or > MaxSuspicions)
        {
            throw new InvalidDataException($"A silo's row in the membership table is damaged: it has {count} suspect votes.");
        }

        var list = new List<Tuple<SiloAddress, DateTime>>();
        for (var i = 0; i < count; i++)
        {
            list.Add(Tuple.Create(SiloAddress.FromParsableString(reader.ReadString()), ReadTime(reader)));
        }

        return list;
    }

    private static DateTime ReadTime(BinaryReader reader) => new(reader.ReadInt64(), DateTimeKind.Utc);

    private static void WriteText(BinaryWriter writer, string? text)
    {
        writer.Write(text is not null);
        if (text is not null)
        {
            writer.Write(text);
        }
    }

    private static string? ReadText(BinaryReader reader) => reader.ReadBoolean() ? reader.ReadString() : null;
}
