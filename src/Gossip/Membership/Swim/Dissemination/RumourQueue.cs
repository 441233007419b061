namespace Gossip.Swim;

/// <summary>
/// A queue of rumours (updates spread by gossip), ordered by how often each has been sent. The least-sent rumours go first, as in SWIM §4.1. When the queue
/// is full, the most-sent rumour is evicted, because it has probably reached the most nodes. System rumours and users' broadcasts use separate instances.
/// </summary>
internal sealed class RumourQueue(int maxCount, int maxBytes)
{
    // Fill stops after this many rumours have failed to fit. Rumours are much smaller than packets, so by then the packet is nearly full.
    private const int MaxMisses = 8;

    private readonly RumourTable _rumours = new();
    private readonly List<RumourList> _byTransmissions = [];
    private readonly List<int> _sent = [];
    private readonly List<int> _obsolete = [];

    public int Count => _rumours.Count;

    public int Bytes { get; private set; }

    /// <summary>The number of rumours that were evicted before they reached their transmission limit.</summary>
    public long Evicted { get; private set; }

    public bool TryGet(RumourKey key, out Rumour rumour)
    {
        var index = _rumours.Find(key);
        rumour = _rumours[index];
        return index != RumourTable.None;
    }

    /// <summary>Whether a rumour of <paramref name="bytes"/> bytes fits without evicting another rumour.</summary>
    public bool HasRoom(int bytes) => Count < maxCount && Bytes + bytes <= maxBytes;

    /// <summary>
    /// Adds a rumour. If a rumour with the same key is already queued, resets its transmission count instead, and keeps the earlier of the two
    /// <paramref name="since"/> positions.
    /// </summary>
    public void Add(RumourKey key, MetadataPosition since = default, byte[]? payload = null)
    {
        var index = _rumours.Find(key);
        if (index != RumourTable.None)
        {
            ref var known = ref _rumours[index];
            if (since.Version <= known.Since.Version)
            {
                known.Since = since;
            }

            Move(index, 0);
            return;
        }

        payload ??= [];
        while (Count > 0 && !HasRoom(payload.Length))
        {
            Remove(MostSent());
            Evicted++;
        }

        Bytes += payload.Length;
        GetOrAddLevel(0).Append(_rumours.Add(new Rumour { Key = key, Since = since, Payload = payload }));
    }

    public bool Remove(RumourKey key)
    {
        var index = _rumours.Find(key);
        if (index == RumourTable.None)
        {
            return false;
        }

        Remove(index);
        return true;
    }

    /// <summary>
    /// Passes the rumours to <paramref name="tryWrite"/>, least-sent first, and increments the transmission count of each rumour that is written. A rumour
    /// is removed once it has been sent <paramref name="limit"/> times.
    /// </summary>
    public void Fill<TState>(ref TState state, int limit, RumourWriter<TState> tryWrite)
        where TState : allows ref struct
    {
        var misses = 0;
        for (var level = 0; level < _byTransmissions.Count && misses < MaxMisses; level++)
        {
            for (var index = _byTransmissions[level].First; index != RumourTable.None && misses < MaxMisses; index = _rumours[index].Next)
            {
                switch (tryWrite(ref state, in _rumours[index]))
                {
                    case RumourResult.Written:
                        _sent.Add(index);
                        break;
                    case RumourResult.DoesNotFit:
                        misses++;
                        break;
                    case RumourResult.Obsolete:
                        _obsolete.Add(index);
                        break;
                }
            }
        }

        foreach (var index in _sent)
        {
            var transmissions = _rumours[index].Transmissions + 1;
            if (transmissions >= limit)
            {
                Remove(index);
            }
            else
            {
                Move(index, transmissions);
            }
        }

        foreach (var index in _obsolete)
        {
            Remove(index);
        }

        _sent.Clear();
        _obsolete.Clear();
    }

    private void Remove(int index)
    {
        ref var rumour = ref _rumours[index];
        Bytes -= rumour.Payload.Length;
        _byTransmissions[rumour.Transmissions].Remove(index);
        _rumours.Remove(index);
    }

    private void Move(int index, int level)
    {
        ref var rumour = ref _rumours[index];
        _byTransmissions[rumour.Transmissions].Remove(index);
        rumour.Transmissions = level;
        GetOrAddLevel(level).Append(index);
    }

    private RumourList GetOrAddLevel(int level)
    {
        while (_byTransmissions.Count <= level)
        {
            _byTransmissions.Add(new RumourList(_rumours));
        }

        return _byTransmissions[level];
    }

    private int MostSent()
    {
        for (var level = _byTransmissions.Count - 1; ; level--)
        {
            if (_byTransmissions[level].First != RumourTable.None)
            {
                return _byTransmissions[level].First;
            }
        }
    }
}

/// <summary>The result of trying to write a rumour into a packet.</summary>
internal enum RumourResult
{
    Written,
    DoesNotFit,

    /// <summary>The packet's receiver does not need the rumour. The rumour stays queued for other members.</summary>
    Withheld,

    /// <summary>The rumour is outdated, and is removed from the queue.</summary>
    Obsolete,
}

/// <summary>Writes a rumour into a packet, if it fits.</summary>
internal delegate RumourResult RumourWriter<TState>(ref TState state, in Rumour rumour)
    where TState : allows ref struct;
