using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>The evidence about the state of one member in its current generation. Keeps the latest 32 entries.</summary>
internal sealed class EvidenceLog
{
    private const int MaxEntries = 32;
    private readonly Queue<Evidence> _entries = new();

    public void Add(Instant at, NodeId witness, EvidenceKind kind)
    {
        if (_entries.Count == MaxEntries)
        {
            _entries.Dequeue();
        }

        _entries.Enqueue(new Evidence(at, witness, kind));
    }

    public Evidence[] ToArray() => [.. _entries];

    /// <summary>Gets the distinct nodes that accused the member, in the order of their first accusation.</summary>
    public IEnumerable<NodeId> Accusers() =>
        _entries.Where(entry => entry.Kind == EvidenceKind.Accused).Select(entry => entry.Witness).Distinct();

    /// <summary>One observation.</summary>
    /// <param name="At">When it was observed.</param>
    /// <param name="Witness">The node that made the observation.</param>
    /// <param name="Kind">The kind of observation.</param>
    internal readonly record struct Evidence(Instant At, NodeId Witness, EvidenceKind Kind);
}
