using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Gossip.Topics;

/// <summary>Recognizes the publications that reach a client through several proxies during a handover. Pure (no I/O or clocks).</summary>
/// <remarks>
/// The last release gives a publication near the largest size no <see cref="Publication.Number"/>. Those of its origin are compared by content:
/// equal ones are delivered as often as the busiest proxy forwards them.
/// </remarks>
internal sealed class PublicationCopies
{
    /// <summary>Bounds the memory to about 30 MB.</summary>
    public const int Capacity = 1 << 16;

    private readonly HashSet<(NodeInstance Origin, ulong Number)> _numbers = [];
    private readonly HashSet<NodeInstance> _unnumbered = [];
    private readonly Dictionary<Content, int> _delivered = [];
    private readonly Dictionary<(Content, NodeId Proxy), int> _forwarded = [];
    private int _count;

    /// <summary>Whether no further publication can be remembered. Duplicates would then go undetected, so the client accepts only its current proxy.</summary>
    public bool IsFull => _count >= Capacity;

    /// <summary>Records a copy. Returns false if another proxy has forwarded the publication before.</summary>
    public bool TryAdd(NodeId proxy, in Publication publication)
    {
        var origin = publication.Origin;
        var digest = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(publication.Payload.Encoded.Span));
        var content = new Content(origin, publication.Topic, publication.Type, digest);
        if (!_delivered.TryGetValue(content, out var delivered) && IsFull)
        {
            return true;
        }

        if (publication.Number == 0)
        {
            _unnumbered.Add(origin);
        }

        var forwarded = _forwarded.GetValueOrDefault((content, proxy)) + 1;
        _forwarded[(content, proxy)] = forwarded;
        var isNew = _unnumbered.Contains(origin) ? forwarded > delivered : !_numbers.Contains((origin, publication.Number));
        var isRemembered = isNew && !IsFull;
        if (isRemembered)
        {
            _numbers.Add((origin, publication.Number));
            _delivered[content] = delivered + 1;
        }

        if (delivered == 0 || isRemembered)
        {
            _count++;
        }

        return isNew;
    }

    private readonly record struct Content(NodeInstance Origin, string Topic, int Type, ulong Digest);
}
