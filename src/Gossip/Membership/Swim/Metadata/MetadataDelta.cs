using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The body of a <see cref="MessageKind.Facts"/> message: changes to the metadata entries of one generation of a node. It holds the entries whose
/// timestamps (stamps) are above <see cref="After"/> and at most <see cref="Upto"/>. The struct is a view over the receive buffer, which is validated as a
/// whole before use.
/// </summary>
internal ref struct MetadataDelta
{
    /// <summary>
    /// The maximum size of the header (all fields except the entries), in bytes. A buffer of this size plus <see cref="MetadataSet.SizeInBytes"/> holds all
    /// entries of a set.
    /// </summary>
    public const int MaxHeaderSize = 2 + NodeId.Size + 1 + 10 + (3 * (1 + sizeof(ulong)));

    private const int OwnerField = 1;
    private const int GenerationField = 2;
    private const int AfterField = 3;
    private const int UptoField = 4;
    private const int FloorField = 5;
    private const int EntryField = 6;

    private ReadOnlySpan<byte> _body;

    /// <summary>The node and generation that own the entries.</summary>
    public NodeInstance Owner { get; private set; }

    /// <summary>
    /// The stamp after which the delta starts. A reader must have all entries up to this stamp, or it has a gap. It is 0 in a snapshot of all entries.
    /// </summary>
    public ulong After { get; private set; }

    /// <summary>
    /// The last stamp that the delta covers. If it equals <see cref="After"/>, the delta is an advert: it has no entries, and only announces the version.
    /// </summary>
    public ulong Upto { get; private set; }

    /// <summary>The stamp up to which the writer has removed tombstones (records of deletions).</summary>
    public ulong Floor { get; private set; }

    public int Count { get; private set; }

    public int SizeInBytes { get; private set; }

    /// <summary>The length of the longest key, in bytes.</summary>
    public int LongestKey { get; private set; }

    public static int SizeOfEntry(int encodedLength) => 1 + WireWriter.SizeOfVarint((ulong)encodedLength) + encodedLength;

    /// <summary>The size of the header in bytes. It does not depend on the stamps.</summary>
    public static int SizeOfHeader(NodeInstance owner) =>
        2 + NodeId.Size + (owner.Generation == 0 ? 0 : 1 + WireWriter.SizeOfVarint(owner.Generation)) + (3 * (1 + sizeof(ulong)));

    public static void WriteHeader(ref WireWriter writer, NodeInstance owner, ulong after, ulong upto, ulong floor)
    {
        writer.Id(OwnerField, owner.Id);
        writer.Number(GenerationField, owner.Generation);
        writer.Fixed64(AfterField, after);
        writer.Fixed64(UptoField, upto);
        writer.Fixed64(FloorField, floor);
    }

    public static void WriteEntry(ref WireWriter writer, MetadataEntry entry) => writer.Bytes(EntryField, entry.Encoded);

    /// <summary>
    /// Reads and validates a delta without allocating. Stamps must be ascending and lie between <see cref="After"/> and <see cref="Upto"/>. This method has
    /// no clock, so it does not check whether <see cref="Upto"/> and <see cref="Floor"/> lie in the future.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out MetadataDelta delta)
    {
        delta = new MetadataDelta { _body = body };
        NodeId owner = default;
        ulong generation = 0, after = 0, upto = 0, floor = 0, first = ulong.MaxValue, last = 0;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Field != EntryField)
            {
                ReadHeaderField(ref reader, ref owner, ref generation, ref after, ref upto, ref floor);
                continue;
            }

            if (reader.Type != WireType.Bytes || !EncodedMetadataEntry.TryRead(reader.Bytes, out var entry) || entry.Stamp <= last)
            {
                return false;
            }

            first = Math.Min(first, entry.Stamp);
            last = entry.Stamp;
            delta.Count++;
            delta.SizeInBytes += SizeOfEntry(reader.Bytes.Length);
            delta.LongestKey = Math.Max(delta.LongestKey, entry.Key.Length);
        }

        delta.Owner = new NodeInstance(owner, generation);
        delta.After = after;
        delta.Upto = upto;
        delta.Floor = floor;
        var areStampsInRange = after <= upto && first > after && last <= upto;
        return !reader.Malformed && !owner.IsNone && areStampsInRange;
    }

    /// <summary>Reads only the fields before the entries. For most received deltas, these fields are enough to show that nothing is new.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> body, out MetadataDelta header)
    {
        header = new MetadataDelta { _body = body };
        NodeId owner = default;
        ulong generation = 0, after = 0;
        ulong upto = ulong.MaxValue, floor = ulong.MaxValue; // if these fields do not precede the entries, treat the delta as new
        var reader = new WireReader(body);
        while (reader.Next() && reader.Field != EntryField)
        {
            ReadHeaderField(ref reader, ref owner, ref generation, ref after, ref upto, ref floor);
        }

        header.Owner = new NodeInstance(owner, generation);
        header.After = after;
        header.Upto = upto;
        header.Floor = floor;
        return !reader.Malformed && !owner.IsNone && after <= upto;
    }

    /// <summary>Gets the entries, ordered by stamp. Returns shared instances if there is a <paramref name="pool"/>, and new copies otherwise.</summary>
    public readonly MetadataEntry[] ToEntries(SharedEntries? pool) => pool is null ? ReadEntries() : pool(_body, this);

    /// <summary>Copies the entries out of the buffer, ordered by stamp.</summary>
    public readonly MetadataEntry[] ReadEntries()
    {
        var entries = new MetadataEntry[Count];
        var count = 0;
        var reader = new WireReader(_body);
        while (reader.Next())
        {
            if (reader.Field == EntryField && EncodedMetadataEntry.TryRead(reader.Bytes, out var entry))
            {
                entries[count++] = MetadataEntry.Create(entry);
            }
        }

        return entries;
    }

    private static void ReadHeaderField(ref WireReader reader, ref NodeId owner, ref ulong generation, ref ulong after, ref ulong upto, ref ulong floor)
    {
        switch (reader.Field)
        {
            case OwnerField:
                reader.Read(ref owner);
                break;
            case GenerationField:
                reader.Read(ref generation);
                break;
            case AfterField:
                reader.Read(ref after);
                break;
            case UptoField:
                reader.Read(ref upto);
                break;
            case FloorField:
                reader.Read(ref floor);
                break;
        }
    }
}

/// <summary>Gets the entries of a delta with the given body, in an array that others share.</summary>
internal delegate MetadataEntry[] SharedEntries(ReadOnlySpan<byte> body, in MetadataDelta delta);
