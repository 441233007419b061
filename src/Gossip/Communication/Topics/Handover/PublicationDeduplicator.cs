namespace Gossip.Topics;

/// <summary>Recognizes the publications that reach a client through several proxies during a handover. Pure (no I/O or clocks).</summary>
internal sealed class PublicationDeduplicator
{
    /// <summary>Bounds the memory to a few megabytes.</summary>
    public const int Capacity = 1 << 16;

    private readonly HashSet<(NodeInstance Origin, ulong Number)> _numbers = [];

    /// <summary>Whether no further publication can be remembered. Duplicates would then go undetected, so the client accepts only its current proxy.</summary>
    public bool IsFull => _numbers.Count >= Capacity;

    /// <summary>Records a copy. Returns false if another proxy has forwarded the publication before.</summary>
    public bool TryAdd(in Publication publication)
    {
        var id = (publication.Origin, publication.Number);
        return IsFull ? !_numbers.Contains(id) : _numbers.Add(id);
    }
}
