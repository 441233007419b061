namespace Gossip.Engine;

/// <summary>
/// A queue of either system rumours or users' broadcasts, the least often sent first (as in SWIM §4.1, which prefers young ones). When the queue is
/// full, the most often sent rumour is dropped, because the most nodes know it.
/// </summary>
internal sealed class RumourQueue(int maxCount, int maxBytes)
{
    // Rumours are much smaller than packets. After a few that do not fit, the packet is nearly full.
    private const int MaxMisses = 8;

    private readonly RumourTable _rumours = new();
    private readonly List<RumourRow> _byTransmissions = [];
    private readonly List<int> _sent = [];
    private readonly List<int> _obsolete = [];

    public int Count => _rumours.Count;

    public int Bytes { get; private set; }

    /// <summary>The number of rumours that were pushed out before they were sent often enough.</summary>
    public long Evicted { get; private set; }

    public bool TryGet(RumourKey key, out Rumour rumour)
    {
        var place = _rumours.Find(key);
        rumour = _rumours[place];
        return place != RumourTable.None;
    }

    /// <summary>Whether a rumour of <paramref name="bytes"/> bytes fits without pushing out another.</summary>
    public bool HasRoom(int bytes) => Count < maxCount && Bytes + bytes <= maxBytes;

    /// <summary>Adds a rumour, or counts the transmissions of an equal one from 0 again.</summary>
    public void Add(RumourKey key, FactsPosition since = default, byte[]? payload = null)
    {
        var place = _rumours.Find(key);
        if (place != RumourTable.None)
        {
            ref var known = ref _rumours[place];
            known.Since = known.Since.Version < since.Version ? known.Since : since;
            Move(place, 0);
            return;
        }

        payload ??= [];
        while (Count > 0 && !HasRoom(payload.Length))
        {
            Remove(MostSent());
            Evicted++;
        }

        Bytes += payload.Length;
        Level(0).Append(_rumours.Add(new Rumour { Key = key, Since = since, Payload = payload }));
    }

    public bool Remove(RumourKey key)
    {
        var place = _rumours.Find(key);
        if (place == RumourTable.None)
        {
            return false;
        }

        Remove(place);
        return true;
    }

    /// <summary>
    /// Offers the rumours to <paramref name="tryWrite"/>, the least often sent first. Each one that it writes counts as sent once more, and
    /// is dropped when it was sent <paramref name="limit"/> times.
    /// </summary>
    public void Fill<TState>(ref TState state, int limit, RumourWriter<TState> tryWrite)
        where TState : allows ref struct
    {
        var misses = 0;
        for (var level = 0; level < _byTransmissions.Count && misses < MaxMisses; level++)
        {
            for (var place = _byTransmissions[level].First; place != RumourTable.None && misses < MaxMisses; place = _rumours[place].Next)
            {
                switch (tryWrite(ref state, in _rumours[place]))
                {
                    case RumourResult.Written:
                        _sent.Add(place);
                        break;
                    case RumourResult.DoesNotFit:
                        misses++;
                        break;
                    case RumourResult.Obsolete:
                        _obsolete.Add(place);
                        break;
                    default:
                        break;
                }
            }
        }

        foreach (var place in _sent)
        {
            var transmissions = _rumours[place].Transmissions + 1;
            if (transmissions >= limit)
            {
                Remove(place);
            }
            else
            {
                Move(place, transmissions);
            }
        }

        foreach (var place in _obsolete)
        {
            Remove(place);
        }

        _sent.Clear();
        _obsolete.Clear();
    }

    private void Remove(int place)
    {
        ref var rumour = ref _rumours[place];
        Bytes -= rumour.Payload.Length;
        _byTransmissions[rumour.Transmissions].Remove(place);
        _rumours.Remove(place);
    }

    private void Move(int place, int level)
    {
        ref var rumour = ref _rumours[place];
        _byTransmissions[rumour.Transmissions].Remove(place);
        rumour.Transmissions = level;
        Level(level).Append(place);
    }

    private RumourRow Level(int level)
    {
        while (_byTransmissions.Count <= level)
        {
            _byTransmissions.Add(new RumourRow(_rumours));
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

/// <summary>What happened to a rumour that was offered for a packet.</summary>
internal enum RumourResult
{
    Written,
    DoesNotFit,

    /// <summary>It is not for this receiver, and stays for others.</summary>
    Withheld,

    /// <summary>It is outdated, and is dropped.</summary>
    Obsolete,
}

/// <summary>Writes a rumour into a packet, if it fits.</summary>
internal delegate RumourResult RumourWriter<TState>(ref TState state, in Rumour rumour)
    where TState : allows ref struct;
