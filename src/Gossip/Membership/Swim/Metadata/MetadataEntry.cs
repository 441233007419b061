using System.Text;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The kind of an entry. The numeric values are part of the wire format. Unknown kinds from newer versions are kept and passed on.</summary>
internal enum MetadataKind
{
    /// <summary>A tag of the node. The key is its name.</summary>
    Tag = 1,

    /// <summary>A key and value that the user set.</summary>
    User = 2,

    /// <summary>A key and value that the library set, such as the application version.</summary>
    System = 3,
}

/// <summary>
/// One tag, user value or system value of a node, or a record of its deletion. An entry keeps its encoded bytes. This lets a node forward fields that it
/// does not understand, and makes sending the entry a plain copy.
/// </summary>
internal sealed class MetadataEntry
{
    private const int MaxOverhead = 48; // field keys, length prefixes, kind and stamp

    private readonly byte[] _encoded;

    private MetadataEntry(MetadataKind kind, string key, MetadataValue? value, ulong stamp, byte[] encoded)
    {
        Kind = kind;
        Key = key;
        Value = value;
        Stamp = stamp;
        _encoded = encoded;
    }

    public MetadataKind Kind { get; }

    public string Key { get; }

    /// <summary>The value, or null for a tombstone, which marks a deletion.</summary>
    public MetadataValue? Value { get; }

    /// <summary>The bits of the <see cref="HybridTimestamp"/> of the change.</summary>
    public ulong Stamp { get; }

    public bool IsTombstone => Value is null;

    /// <summary>The encoded size in bytes, including the field key and length prefix that precede the entry in a message.</summary>
    public int Size => MetadataDelta.SizeOfEntry(_encoded.Length);

    public ReadOnlySpan<byte> Encoded => _encoded;

    public static MetadataEntry Create(MetadataKind kind, string key, MetadataValue? value, ulong stamp)
    {
        var size = MaxOverhead + Encoding.UTF8.GetByteCount(key) + (value is { } v ? MetadataValueFormat.MaxSizeOf(v) : 0);
        var writer = new WireWriter(new byte[size]);
        EncodedMetadataEntry.Write(ref writer, kind, key, value, stamp);
        return new MetadataEntry(kind, key, value, stamp, writer.Written.ToArray());
    }

    /// <summary>Copies a received entry, which was validated when it was read.</summary>
    public static MetadataEntry Create(scoped in EncodedMetadataEntry entry)
    {
        MetadataValue? value = null;
        if (entry.HasValue)
        {
            _ = MetadataValueFormat.TryRead(entry.Value, out var read);
            value = read;
        }

        return new MetadataEntry(entry.Kind, Encoding.UTF8.GetString(entry.Key), value, entry.Stamp, entry.Encoded.ToArray());
    }

    /// <summary>Whether this entry is about the given tag or key.</summary>
    public bool HasKey(MetadataKind kind, string key) => Kind == kind && Key == key;
}
