using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>A broadcast that this node lacks and other members have.</summary>
internal sealed class MissingBroadcast(NodeInstance origin, ulong sequence, bool isLarge, bool isOffered)
{
    public NodeInstance Origin { get; } = origin;

    public ulong Sequence { get; } = sequence;

    /// <summary>Whether the broadcast is too large for a datagram. It is then fetched over a connection, with a longer timeout.</summary>
    public bool IsLarge { get; } = isLarge;

    /// <summary>Whether a rumour offered the broadcast. If so, the broadcast is still spreading, and this node passes it on.</summary>
    public bool IsOffered { get; } = isOffered;

    /// <summary>
    /// The member to ask next: the one that most recently announced the broadcast. Announcements from <see cref="RequestedFrom"/> are ignored. Each request
    /// clears the value.
    /// </summary>
    public NodeId Holder { get; set; }

    /// <summary>The member that was asked last.</summary>
    public NodeId RequestedFrom { get; set; }

    /// <summary>The endpoint of the member that was asked last.</summary>
    public NodeEndpoint RequestedEndpoint { get; set; }

    public int Attempts { get; set; }

    /// <summary>Whether a request is outstanding.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>The time until which a request over a connection may outlast its timeout. Zero for other requests.</summary>
    public Instant ExtendsUntil { get; set; }

    /// <summary>The time of the next request.</summary>
    public Instant Due { get; set; }
}

/// <summary>
/// The broadcasts that this node lacks and other members have. Each is requested from one member at a time. The number of outstanding requests is limited.
/// </summary>
internal sealed class MissingBroadcasts
{
    private readonly Dictionary<(NodeInstance Origin, ulong Sequence), MissingBroadcast> _wanted = [];
    private int _smallInFlight;
    private int _largeInFlight;
    private bool _hasDeferredRequests;

    /// <summary>The time of the next call to <see cref="TakeDue"/>.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public int Count => _wanted.Count;

    /// <summary>
    /// Records that a member has a broadcast that this node lacks. If the list is full, the broadcast is ignored until it is announced again.
    /// </summary>
    public void Add(NodeInstance origin, ulong sequence, NodeId holder, bool isLarge, bool isOffered, Instant now)
    {
        if (_wanted.TryGetValue((origin, sequence), out var known))
        {
            if (known.RequestedFrom != holder)
            {
                known.Holder = holder;
            }
        }
        else if (_wanted.Count < BroadcastLimits.MaxWanted)
        {
            _wanted.Add((origin, sequence), new MissingBroadcast(origin, sequence, isLarge, isOffered) { Holder = holder, Due = now });
            NextDeadline = Instant.Min(NextDeadline, now);
        }
    }

    /// <summary>Removes a broadcast that has arrived, no matter which member sent it. Returns null if it was not wanted.</summary>
    public MissingBroadcast? Remove(NodeInstance origin, ulong sequence, Instant now)
    {
        if (!_wanted.Remove((origin, sequence), out var wanted))
        {
            return null;
        }

        EndRequest(wanted);
        if (_hasDeferredRequests)
        {
            NextDeadline = Instant.Min(NextDeadline, now); // there may be room for another request
        }

        return wanted;
    }

    /// <summary>Handles a lost connection to a member. Broadcasts that were requested from that member are requested from another one.</summary>
    public void OnConnectionLost(in NodeEndpoint endpoint, Instant now)
    {
        foreach (var wanted in _wanted.Values)
        {
            if (wanted.IsInFlight && wanted.RequestedEndpoint == endpoint)
            {
                wanted.ExtendsUntil = Instant.Zero;
                wanted.Due = now;
                NextDeadline = now;
            }
        }
    }

    /// <summary>Extends the expired requests to members from which a frame is arriving. A second copy would only share the link with the first.</summary>
    public void ExtendArriving(Instant now, Instant deadline, Predicate<NodeEndpoint> isReceivingFrom)
    {
        foreach (var wanted in _wanted.Values)
        {
            var mayExtend = wanted.IsInFlight && wanted.Due <= now && now < wanted.ExtendsUntil;
            if (mayExtend && isReceivingFrom(wanted.RequestedEndpoint))
            {
                wanted.Due = deadline;
            }
        }
    }

    /// <summary>
    /// Adds the broadcasts that are due for a request to <paramref name="due"/>, up to the limits on outstanding requests. The caller must pass each of
    /// them to <see cref="OnRequested"/>.
    /// </summary>
    public void TakeDue(Instant now, List<MissingBroadcast> due)
    {
        NextDeadline = Instant.Never;
        _hasDeferredRequests = false;
        foreach (var wanted in _wanted.Values)
        {
            if (wanted.Due <= now)
            {
                EndRequest(wanted);
                if (wanted.Attempts >= BroadcastLimits.MaxAttempts)
                {
                    _wanted.Remove((wanted.Origin, wanted.Sequence));
                }
            }
        }

        foreach (var wanted in _wanted.Values)
        {
            if (wanted.Due > now)
            {
                NextDeadline = Instant.Min(NextDeadline, wanted.Due);
            }
            else if (InFlightCountOf(wanted) < InFlightLimitOf(wanted))
            {
                wanted.IsInFlight = true;
                InFlightCountOf(wanted)++;
                due.Add(wanted);
            }
            else
            {
                _hasDeferredRequests = true; // this one waits until an outstanding request is answered or times out
            }
        }
    }

    /// <summary>Records which member was asked, and when the request times out.</summary>
    public void OnRequested(MissingBroadcast wanted, NodeId member, in NodeEndpoint endpoint, Instant deadline, Instant extendsUntil = default)
    {
        wanted.ExtendsUntil = extendsUntil;
        wanted.RequestedFrom = member;
        wanted.RequestedEndpoint = endpoint;
        wanted.Holder = default;
        wanted.Attempts++;
        wanted.Due = deadline;
        NextDeadline = Instant.Min(NextDeadline, deadline);
    }

    public void Clear()
    {
        _wanted.Clear();
        _smallInFlight = 0;
        _largeInFlight = 0;
        _hasDeferredRequests = false;
        NextDeadline = Instant.Never;
    }

    private static int InFlightLimitOf(MissingBroadcast wanted) => wanted.IsLarge ? BroadcastLimits.MaxLargeInFlight : BroadcastLimits.MaxSmallInFlight;

    private ref int InFlightCountOf(MissingBroadcast wanted) => ref wanted.IsLarge ? ref _largeInFlight : ref _smallInFlight;

    private void EndRequest(MissingBroadcast wanted)
    {
        if (wanted.IsInFlight)
        {
            wanted.IsInFlight = false;
            InFlightCountOf(wanted)--;
        }
    }
}
