using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes the entries of the store and their changes.</summary>
internal static class StoreFormat
{
    private const int KeyField = 1;
    private const int KindField = 2;
    private const int ValueField = 3;
    private const int VersionField = 4;
    private const int ExpiresField = 5;
    private const int BoundToField = 6;

    private const int ChangeVersionField = 1;
    private const int ChangeKeyField = 2;
    private const int ChangeEntryField = 3;
    private const int ChangeIsCurrentField = 4;

    public static void Write(ref WireWriter writer, int field, StoredEntry entry)
    {
        var mark = writer.Begin(field);
        writer.Text(KeyField, entry.Key);
        writer.Number(KindField, (int)entry.Kind);
        writer.Bytes(ValueField, entry.Value.Span);
        writer.Number(VersionField, (ulong)entry.Version);
        writer.Number(ExpiresField, (ulong)entry.Expires.Ticks);
        writer.Number(BoundToField, (ulong)entry.BoundTo);
        writer.Raw(entry.Unknown.Span);
        writer.End(mark);
    }

    public static bool TryReadEntry(ReadOnlySpan<byte> bytes, out StoredEntry entry)
    {
        var (key, kind, good) = ("", 0, true);
        ReadOnlySpan<byte> value = default;
        ulong version = 0, expires = 0, boundTo = 0;
        var unknown = default(UnknownFields);
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case KeyField:
                    good = CoordinationText.TryRead(ref reader, out key);
                    break;
                case KindField:
                    reader.Read(ref kind);
                    break;
                case ValueField:
                    reader.Read(ref value);
                    break;
                case VersionField:
                    reader.Read(ref version);
                    break;
                case ExpiresField:
                    reader.Read(ref expires);
                    break;
                case BoundToField:
                    reader.Read(ref boundTo);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        entry = new StoredEntry(key, (PayloadKind)kind, value.ToArray(), (long)version)
        {
            Expires = TimeSpan.FromTicks((long)expires),
            BoundTo = (long)boundTo,
            Unknown = unknown.Encoded,
        };
        return good && !reader.Malformed && (version | expires | boundTo) <= long.MaxValue;
    }

    /// <summary>
    /// Writes a change. Omits the change's entry if that entry is still in the store (<paramref name="isCurrent"/>), because the store's entries are encoded
    /// separately.
    /// </summary>
    public static void Write(ref WireWriter writer, int field, StoredChange change, bool isCurrent)
    {
        var mark = writer.Begin(field);
        writer.Number(ChangeVersionField, (ulong)change.Version);
        writer.Text(ChangeKeyField, change.Key);
        writer.Flag(ChangeIsCurrentField, isCurrent);
        if (change.Entry is { } entry && !isCurrent)
        {
            Write(ref writer, ChangeEntryField, entry);
        }

        writer.Raw(change.Unknown.Span);
        writer.End(mark);
    }

    public static bool TryReadChange(ReadOnlySpan<byte> bytes, CoordinationStateBuilder builder)
    {
        ulong version = 0;
        var (key, isCurrent, good) = ("", false, true);
        StoredEntry? entry = null;
        var unknown = default(UnknownFields);
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case ChangeVersionField:
                    reader.Read(ref version);
                    break;
                case ChangeKeyField:
                    good = CoordinationText.TryRead(ref reader, out key);
                    break;
                case ChangeEntryField:
                    good = TryReadEntry(reader.Bytes, out entry);
                    break;
                case ChangeIsCurrentField:
                    reader.Read(ref isCurrent);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        builder.Changes.Add((new StoredChange((long)version, key, entry) { Unknown = unknown.Encoded }, isCurrent));
        return good && !reader.Malformed && version <= long.MaxValue;
    }
}
