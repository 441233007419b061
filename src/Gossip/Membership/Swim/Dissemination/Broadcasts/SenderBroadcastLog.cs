using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>One broadcast that is kept for members that missed it.</summary>
internal sealed class RetainedBroadcast(SenderBroadcastLog origin, ulong sequence, byte[] body, Instant sentAt, bool isLarge)
{
    public SenderBroadcastLog Origin { get; } = origin;

    public ulong Sequence { get; } = sequence;

    /// <summary>The encoded message, as it arrived.</summary>
    public byte[] Body { get; } = body;

    /// <summary>The time at which the origin sent the broadcast, by this node's clock.</summary>
    public Instant SentAt { get; } = sentAt;

    /// <summary>Whether the broadcast is too large for this node's datagrams.</summary>
    public bool IsLarge { get; } = isLarge;
}

/// <summary>
/// Tracks the broadcasts from one origin (one generation of a sending node). Holds the sequence numbers seen so far, and the recent broadcasts that this
/// node keeps.
/// </summary>
internal sealed class SenderBroadcastLog(NodeInstance instance)
{
    private const int Size = BroadcastLimits.PerOrigin;

    private RetainedBroadcast?[] _kept = [];
    private ulong _first; // the lowest kept sequence number; valid only while Count > 0
    private ulong _highest;

    public NodeInstance Instance { get; } = instance;

    public SequenceWindow Seen { get; } = new(BroadcastLimits.SeenPerOrigin);

    /// <summary>The number of kept broadcasts.</summary>
    public int Count { get; private set; }

    /// <summary>This origin's index in <see cref="BroadcastWindow.ActiveOrigins"/>, or -1 if it has no kept broadcasts.</summary>
    public int ActiveIndex { get; set; } = -1;

    /// <summary>
    /// The result of the last comparison with a received digest that listed this origin. <c>Number</c> identifies the digest. <c>Lacks</c> is true if the
    /// digest's sender lacks a broadcast that this node keeps.
    /// </summary>
    public (long Number, bool Lacks) LastComparison { get; set; }

    public RetainedBroadcast? Find(ulong sequence) =>
        Count > 0 && _kept[sequence % Size] is { } kept && kept.Sequence == sequence ? kept : null;

    /// <summary>Whether a sequence number is recent enough for its broadcast to be kept.</summary>
    public bool IsRecent(ulong sequence) => sequence > _highest || _highest - sequence < Size;

    /// <summary>
    /// Advances the highest sequence number to <paramref name="sequence"/>. Adds the kept broadcasts that are then too old to <paramref name="outdated"/>.
    /// </summary>
    public void AdvanceTo(ulong sequence, List<RetainedBroadcast> outdated)
    {
        if (sequence <= _highest)
        {
            return;
        }

        if (Count > 0)
        {
            for (var steps = Math.Min(sequence - _highest, Size); steps > 0; steps--)
            {
                if (_kept[(sequence - steps + 1) % Size] is { } kept)
                {
                    outdated.Add(kept);
                }
            }
        }

        _highest = sequence;
    }

    public void Add(RetainedBroadcast kept)
    {
        if (_kept.Length == 0)
        {
            _kept = new RetainedBroadcast?[Size];
            _first = kept.Sequence;
        }

        _first = Math.Min(_first, kept.Sequence);
        _kept[kept.Sequence % Size] = kept;
        Count++;
    }

    public void Remove(RetainedBroadcast kept)
    {
        _kept[kept.Sequence % Size] = null;
        Count--;
        if (Count == 0)
        {
            _kept = []; // frees the memory, because most origins send rarely
            return;
        }

        while (Find(_first) is null)
        {
            _first++;
        }
    }

    /// <summary>Whether this node keeps a broadcast that <paramref name="theirs"/> does not contain.</summary>
    public bool HasAnyNotIn(in BroadcastRange theirs)
    {
        var remaining = Count;
        for (var sequence = _first; remaining > 0; sequence++)
        {
            if (Find(sequence) is not null)
            {
                remaining--;
                if (!theirs.Contains(sequence))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Describes the kept broadcasts as a range, using the given buffers for its bitmaps. Requires at least one kept broadcast.</summary>
    public BroadcastRange ToRange(Span<byte> held, Span<byte> large)
    {
        held.Clear();
        large.Clear();
        var remaining = Count;
        var bit = 0;
        for (; remaining > 0; bit++)
        {
            if (Find(_first + (ulong)bit) is { } kept)
            {
                remaining--;
                BroadcastRange.Set(held, bit);
                if (kept.IsLarge)
                {
                    BroadcastRange.Set(large, bit);
                }
            }
        }

        var size = BroadcastRange.SizeOf(bit);
        return new BroadcastRange { Origin = Instance, First = _first, Held = held[..size], Large = large[..size] };
    }
}
