using Gossip.Swim;
using Gossip.Wire;

namespace Gossip;

/// <summary>A set of changes to one node's tags and metadata. Other nodes see all the changes at the same time, provided that they fit in one packet.</summary>
/// <remarks>The methods are virtual so that a test can record them with a mock.</remarks>
public class NodeUpdate
{
    private const int ChangeField = 1;
    private const ulong PlaceholderStamp = 1; // a placeholder: the node that applies the change assigns the real timestamp

    private readonly List<MetadataEdit> _changes = [];

    internal IReadOnlyList<MetadataEdit> Changes => _changes;

    /// <summary>Adds a tag. Does nothing if the node already has the tag.</summary>
    /// <param name="tag">The tag: 1 to 256 bytes, case-sensitive.</param>
    /// <returns>This object.</returns>
    /// <exception cref="ArgumentException"><paramref name="tag"/> is null or empty.</exception>
    public virtual NodeUpdate AddTag(string tag) => Add(MetadataKind.Tag, tag, true);

    /// <summary>Removes a tag. Does nothing if the node does not have the tag.</summary>
    /// <param name="tag">The tag.</param>
    /// <returns>This object.</returns>
    /// <exception cref="ArgumentException"><paramref name="tag"/> is null or empty.</exception>
    public virtual NodeUpdate RemoveTag(string tag) => Add(MetadataKind.Tag, tag, null);

    /// <summary>Sets a metadata value. If the key already has this value, nothing changes and nothing is sent.</summary>
    /// <param name="key">The key: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="value">The value.</param>
    /// <returns>This object.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null or empty.</exception>
    public virtual NodeUpdate Set(string key, MetadataValue value) => Add(MetadataKind.User, key, value);

    /// <summary>Deletes a metadata value. Does nothing if the key does not exist.</summary>
    /// <param name="key">The key.</param>
    /// <returns>This object.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null or empty.</exception>
    public virtual NodeUpdate Delete(string key) => Add(MetadataKind.User, key, null);

    internal byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, NodeUpdate update) =>
    {
        foreach (var (kind, key, value) in update._changes)
        {
            writer.Bytes(ChangeField, MetadataEntry.Create(kind, key, value, PlaceholderStamp).Encoded);
        }
    });

    /// <summary>Reads changes from untrusted bytes. Returns null if the bytes are malformed, or larger than a valid update can be.</summary>
    /// <param name="source">The encoded changes.</param>
    /// <param name="maxBytes">
    /// The largest size of a node's tags and metadata. An update may be twice as large, because it can remove all entries and add new ones.
    /// </param>
    internal static NodeUpdate? Read(ReadOnlySpan<byte> source, int maxBytes)
    {
        if (source.Length > maxBytes * (long)MetadataLimits.ReplicaHeadroom)
        {
            return null;
        }

        var update = new NodeUpdate();
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (reader.Field != ChangeField)
            {
                continue; // a field of a later version
            }

            ReadOnlySpan<byte> change = default;
            reader.Read(ref change);
            if (!EncodedMetadataEntry.TryRead(change, out var entry) || entry.Kind is not (MetadataKind.Tag or MetadataKind.User))
            {
                return null;
            }

            var fact = MetadataEntry.Create(entry);
            update._changes.Add(new MetadataEdit(fact.Kind, fact.Key, fact.Value));
        }

        return reader.Malformed ? null : update;
    }

    private NodeUpdate Add(MetadataKind kind, string key, MetadataValue? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        _changes.Add(new MetadataEdit(kind, key, value));
        return this;
    }
}
