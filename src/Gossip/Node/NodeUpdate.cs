using Gossip.Engine;
using Gossip.Wire;

namespace Gossip;

/// <summary>Collects changes of a node's own tags and metadata. Other nodes see all of them at the same time, if they fit one packet.</summary>
public sealed class NodeUpdate
{
    private const int ChangeField = 1;
    private const ulong AnyStamp = 1; // the node that makes the change gives it a timestamp of its own

    private readonly List<FactChange> _changes = [];

    internal NodeUpdate()
    {
    }

    internal IReadOnlyList<FactChange> Changes => _changes;

    /// <summary>Adds a tag. An existing tag stays.</summary>
    /// <param name="tag">The tag: 1 to 256 bytes, case-sensitive.</param>
    /// <returns>This object.</returns>
    public NodeUpdate AddTag(string tag) => Add(FactKind.Tag, tag, true);

    /// <summary>Removes a tag. An absent tag is ignored.</summary>
    /// <param name="tag">The tag.</param>
    /// <returns>This object.</returns>
    public NodeUpdate RemoveTag(string tag) => Add(FactKind.Tag, tag, null);

    /// <summary>Sets a metadata value. An equal value changes nothing, and is not sent.</summary>
    /// <param name="key">The key: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="value">The value.</param>
    /// <returns>This object.</returns>
    public NodeUpdate Set(string key, MetadataValue value) => Add(FactKind.Metadata, key, value);

    /// <summary>Deletes a metadata value. An absent key is ignored.</summary>
    /// <param name="key">The key.</param>
    /// <returns>This object.</returns>
    public NodeUpdate Delete(string key) => Add(FactKind.Metadata, key, null);

    internal byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, NodeUpdate update) =>
    {
        foreach (var (kind, key, value) in update._changes)
        {
            writer.Bytes(ChangeField, Fact.Create(kind, key, value, AnyStamp).Encoded);
        }
    });

    /// <summary>Reads changes from untrusted bytes. Returns null when they are malformed, or larger than the facts of a node can be.</summary>
    /// <param name="source">The encoded changes.</param>
    /// <param name="maxBytes">
    /// The largest size of a node's tags and metadata. An update may be twice as large, because it can remove all entries and add new ones.
    /// </param>
    internal static NodeUpdate? Read(ReadOnlySpan<byte> source, int maxBytes)
    {
        if (source.Length > maxBytes * (long)FactLimits.ReplicaHeadroom)
        {
            return null;
        }

        var update = new NodeUpdate();
        var reader = new WireReader(source);
        while (reader.Next())
        {
            ReadOnlySpan<byte> change = default;
            reader.Read(ref change);
            if (!FactEntry.TryRead(change, out var entry) || entry.Kind is not (FactKind.Tag or FactKind.Metadata))
            {
                return null;
            }

            var fact = Fact.Create(entry);
            update._changes.Add(new FactChange(fact.Kind, fact.Key, fact.Value));
        }

        return reader.Malformed ? null : update;
    }

    private NodeUpdate Add(FactKind kind, string key, MetadataValue? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        _changes.Add(new FactChange(kind, key, value));
        return this;
    }
}
