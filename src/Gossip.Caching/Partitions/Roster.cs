namespace Gossip.Caching;

/// <summary>Why a node gave up its seat, and with it its entries.</summary>
internal enum SeatEnd
{
    HandedOver,

    /// <summary>The others found it slow or silent.</summary>
    Expelled,

    /// <summary>It met a cache with more nodes or more writes.</summary>
    Merged,

    /// <summary>It found no quorum.</summary>
    Abandoned,
}

/// <summary>
/// One node's part in the cache: its table, its seat and its lease. A node without a seat is a guest, which keeps nothing and calls the owners. A state
/// machine without tasks or clocks, and not thread-safe: call <see cref="Begin"/>, tell it what has happened, and send what <see cref="End"/> returns.
/// </summary>
internal sealed class Roster(NodeInstance self, ulong application, int copies)
{
    private static readonly TimeSpan FirstRest = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(1);

    private readonly Dictionary<NodeInstance, Peer> _peers = [];
    private readonly Placement _placement = new();
    private ulong _seatId = KeySpace.Hash($"{self.Id}{self.Generation}");
    private TableVote? _vote;

    /// <summary>The status that was sent last. Null makes <see cref="End"/> send one even if nothing has changed.</summary>
    private NodeStatus? _told;
    private TimeSpan _now, _sentAt, _beatAt, _restEnd, _rest, _poolDelay;
    private TimeSpan? _poolAskedAt;
    private ulong _filledTable, _yielded;
    private long _weight;
    private bool _isStopping, _isAlone;

    /// <summary>Null until this node has accepted a table without its seat. Then, whether it still had its lease.</summary>
    private bool? _wasInTime;

    public NodeInstance Self => self;

    public PartitionTable? Table { get; private set; }

    public Seat? Seat => _vote?.Council.Own;

    public TimeSpan LeaseEnd { get; private set; }

    /// <summary>Counts the times that the cache may have gone on without this node. A write must not outlive one.</summary>
    public long Lapses { get; private set; }

    public int SeatsLost { get; private set; }

    public SeatEnd? LastSeatEnd { get; private set; }

    /// <summary>The beats since this node last had a lease, or as a guest heard from a node with one.</summary>
    public int UnservedBeats { get; private set; }

    public IEnumerable<Peer> Peers => _peers.Values;

    /// <summary>Whether another node could take this one's entries.</summary>
    public bool HasHeir => Peers.Any(static peer => !peer.Status.IsStopping && (peer.IsHeard || peer.IsPresent));

    private bool HasLease => _now < LeaseEnd;

    private bool IsLongUnserved => UnservedBeats >= CacheTiming.SilentBeats;

    private bool HasWaitedInVain => UnservedBeats == CacheTiming.HopelessBeats;

    private TimeSpan PoolDelay => _now - _poolAskedAt is { } waited && waited > _poolDelay ? waited : _poolDelay;

    /// <summary>Sets the clock, which must begin above <see cref="CacheTiming.Lost"/>, because zero stands for never.</summary>
    public void Begin(TimeSpan now)
    {
        _now = now;

        // The younger of two waits longer before it goes on alone.
        var isOlderOfTwo = Table?.Seats is [var older, _] && older == Seat;
        var riskyPause = isOlderOfTwo ? CacheTiming.Lost - (CacheTiming.Beat * CacheTiming.ShortBeats) : CacheTiming.Lease;
        var pause = now - _sentAt;
        if (_sentAt != default && pause >= riskyPause)
        {
            var isGuest = Seat is null && Table is not null;
            if (isGuest && pause >= CacheTiming.Lost)
            {
                Lapses++;
            }

            foreach (var peer in Peers)
            {
                peer.PausedUntil = now;
            }
        }

        // While the beats are late, the statuses of the others keep the leases going.
        if (pause > CacheTiming.Beat * 2)
        {
            _told = null;
        }
    }

    /// <summary>Takes gossip's view.</summary>
    /// <param name="announced">The other members that announce this cache.</param>
    /// <param name="presenceOf">Tells the state of any node.</param>
    /// <param name="isAlone">Whether there is no other member, whose announcement could still be under way.</param>
    public void OnMembers(IEnumerable<NodeInstance> announced, Func<NodeInstance, Presence> presenceOf, bool isAlone)
    {
        _isAlone = isAlone;
        foreach (var peer in announced.Union(_peers.Keys).ToList().Select(PeerOf))
        {
            peer.OnPresence(_now, presenceOf(peer.Node));
            if (!peer.IsPresent && !peer.IsHeard && Table?.Seats.Any(seat => seat.Node == peer.Node) != true)
            {
                _peers.Remove(peer.Node);
            }
        }
    }

    /// <summary>Takes a beat, with the number of this node's writes since the last one.</summary>
    /// <returns>Whether to queue work for the thread pool that calls <see cref="OnPoolRan"/>.</returns>
    public bool OnBeat(long writes)
    {
        foreach (var peer in Peers)
        {
            peer.OnBeat(_now, _now - _beatAt > CacheTiming.Beat ? _now - _beatAt : CacheTiming.Beat, PoolDelay);
        }

        _vote?.OnBeat();
        (_beatAt, _told, _weight) = (_now, null, _weight + writes);
        UnservedBeats = Math.Min(UnservedBeats + 1, CacheTiming.HopelessBeats);
        (var isDue, _poolAskedAt) = (_poolAskedAt is null, _poolAskedAt ?? _now);
        return isDue;
    }

    public void OnPoolRan() => (_poolDelay, _poolAskedAt) = (_now - (_poolAskedAt ?? _now), null);

    public void OnStatus(NodeInstance from, NodeStatus status)
    {
        if (from == self || status.Application != application || status.Echo > _sentAt)
        {
            return;
        }

        var peer = PeerOf(from);
        if (status.Sent <= peer.Status.Sent)
        {
            return;
        }

        if (!peer.IsHeard && !peer.HasEnded)
        {
            _told = null;
        }

        peer.OnStatus(_now, status, Table);
        if (Seat is not null && status.Yielded != 0 && Table!.Has(status.Yielded))
        {
            _yielded = status.Yielded;
            Resign(SeatEnd.Merged, next: null);
        }
        else if (status.TableId == Table?.Id)
        {
            _weight = Math.Max(_weight, status.Weight);
        }
        else if (Seat is not null && peer.Table is { } theirs)
        {
            Compare(Table!, theirs, peer);
        }
    }

    public void OnFilled(ulong tableId) => _filledTable = tableId;

    /// <summary>Hands the entries over. The node then goes on as a guest.</summary>
    public void Retire() => _isStopping = true;

    /// <summary>Acts on what has happened. Apply the new table and lease before you send the statuses.</summary>
    public List<(NodeInstance To, NodeStatus Status)> End()
    {
        for (var isChanged = true; isChanged;)
        {
            var before = Table;
            if (_vote is { } vote)
            {
                Sit(vote);
            }
            else
            {
                Follow();
            }

            isChanged = !ReferenceEquals(before, Table);
        }

        UnservedBeats = (Seat is null ? Peers.Any(static peer => peer is { IsHeard: true, Status.HasLease: true }) : HasLease) ? 0 : UnservedBeats;
        if (Describe() is var own && own == _told)
        {
            return [];
        }

        (_told, _sentAt) = (own, _now > _sentAt ? _now : _sentAt + TimeSpan.FromTicks(1));
        var denied = _isStopping ? 0 : _vote?.Council.FindDispensable(PoolDelay) ?? 0;
        return [.. Peers.Where(static peer => !peer.HasEnded).Select(peer => (peer.Node, Address(own, peer, denied)))];
    }

    private Peer PeerOf(NodeInstance node) => _peers.TryGetValue(node, out var peer) ? peer : _peers[node] = new(node);

    private NodeStatus Describe() => new()
    {
        Application = application,
        SeatId = _seatId,
        TableId = Table?.Id ?? 0,
        Promised = _vote?.Promised ?? 0,
        Proposed = _vote?.Proposed,
        Accepted = _vote?.Accepted,
        Suspects = _vote?.Council.Others(peer => _isStopping ? peer.IsSilent : peer.IsSuspect) ?? 0, // its heirs are slow because they copy
        HasLease = HasLease,
        IsFilled = _filledTable == Table?.Id,
        IsStopping = _isStopping,
        IsResting = _now < _restEnd,
        Copies = copies,
        Yielded = _yielded,
    };

    private NodeStatus Address(NodeStatus own, Peer peer, ulong denied)
    {
        var grants = _vote?.MayGrant(peer.Status.SeatId) == true && (Table!.Find(peer.Status.SeatId)!.Bit & denied) == 0;
        peer.GrantedAt = grants && peer.HeardAt > peer.GrantedAt ? peer.HeardAt : peer.GrantedAt;
        var (table, delay) = (peer.Status.TableId == own.TableId ? null : Table, new[] { PoolDelay, _now - _beatAt - CacheTiming.Beat }.Max());
        return own with { Sent = _sentAt, Echo = peer.Status.Sent, Grants = grants, Weight = _weight, Table = table, Delay = delay };
    }

    /// <summary>Orders caches that meet. One without writes has nothing to lose.</summary>
    private static (bool HasWrites, int Seats, long Weight, ulong OldestSeat) Rank(PartitionTable table, long weight) =>
        (weight > 0, table.Seats.Length, weight, table.Seats[0].Id);

    /// <summary>Whether the peer has the oldest seat of a cache that shares no seat with ours.</summary>
    private static bool LeadsOtherCache(PartitionTable ours, PartitionTable theirs, Peer peer) =>
        theirs.Seats[0].Id == peer.Status.SeatId && !theirs.Seats.Any(seat => ours.Has(seat.Id));

    private static bool HearsMajority(Council council)
    {
        var heard = council.Saying(static _ => true) & council.Others(static peer => peer.IsHeard);
        return council.IsMajority(council.Own.Bit | heard);
    }

    /// <summary>Decides what another table means for this seat: its cache has gone on with it, has gone on without it, or meets another cache.</summary>
    private void Compare(PartitionTable ours, PartitionTable theirs, Peer peer)
    {
        var isAtLeastAsNew = theirs.Origin == ours.Origin && theirs.Number >= ours.Number;
        var isMate = ours.Seats.Any(seat => seat.Node == peer.Node);
        var isServing = peer.Status.HasLease && _now - peer.Status.Echo < CacheTiming.Lease;
        if (isAtLeastAsNew)
        {
            if (theirs.Number > ours.Number && theirs.Has(_seatId))
            {
                Install(theirs);
                return;
            }

            var isDroppedByMate = isMate && !theirs.Has(_seatId);
            if (isDroppedByMate || (isServing && IsLongUnserved))
            {
                Resign(SeatEnd.Expelled, theirs);
                return;
            }
        }

        if (isServing && LeadsOtherCache(ours, theirs, peer))
        {
            Meet(ours, theirs, peer);
        }
    }

    /// <summary>Yields to a cache of a higher rank. Of caches that serve, only the oldest seats compare. Weights only grow, so not both yield.</summary>
    private void Meet(PartitionTable ours, PartitionTable theirs, Peer peer)
    {
        var mayDecide = HasLease ? ours.Seats[0] == Seat : IsLongUnserved;
        if (!mayDecide || Rank(theirs, peer.Status.Weight).CompareTo(Rank(ours, _weight)) <= 0)
        {
            return;
        }

        if (HasLease)
        {
            _yielded = _seatId; // the other seats follow when they read this in a status
            Resign(SeatEnd.Merged, theirs);
        }
        else
        {
            Resign(SeatEnd.Expelled, theirs);
        }
    }

    private void Sit(TableVote vote)
    {
        var council = vote.Council;
        if (vote.Accepted is null)
        {
            var end = council.FindLeaseEnd();
            if (end > LeaseEnd)
            {
                LeaseEnd = end;
            }
        }

        var chosen = vote.Step(_now, () => _placement.Plan(council, Describe(), Peers));
        if (vote.Accepted?.Table.Has(_seatId) == false)
        {
            _wasInTime ??= HasLease;
            LeaseEnd = default;
        }

        if (chosen?.Has(_seatId) == true)
        {
            Install(chosen);
        }
        else if (chosen is not null)
        {
            Resign(SeatEnd.Expelled, chosen);
        }
        else if (!HasLease && ShouldAbandon(council))
        {
            Resign(SeatEnd.Abandoned, next: null);
        }
    }

    private bool ShouldAbandon(Council council) => council.IsHopeless || (HasWaitedInVain && !HearsMajority(council));

    /// <summary>A guest takes the latest table of the cache that will stay. If there is none, the guest with the lowest id begins one.</summary>
    private void Follow()
    {
        var seated = Peers.Where(peer => peer is { IsHeard: true, IsSeated: true } && !peer.Table!.Has(_yielded));
        if (seated.MaxBy(static peer => (peer.Status.HasLease, Rank(peer.Table!, peer.Status.Weight))) is { } best)
        {
            var latest = seated.Select(static peer => peer.Table!).Prepend(Table ?? best.Table!)
                .Where(table => table.Has(best.Status.SeatId)).MaxBy(static table => table.Number)!;
            if (latest.Id != Table?.Id)
            {
                if (Table is not null && Table.Origin != latest.Origin)
                {
                    TakeNextSeatId(); // one seat must not be in two caches
                }

                Install(latest);
            }
        }
        else if (Table is not null)
        {
            if (HasWaitedInVain || Table.Seats.All(IsDeserted))
            {
                Table = null;
                TakeNextSeatId();
            }
        }
        else if ((_isAlone || UnservedBeats >= CacheTiming.ShortBeats) && Peers.All(LetsThisNodeBegin))
        {
            Install(PartitionTable.Found(new(_seatId, self.Id, self.Generation, Slot: 0)));
        }
    }

    private bool IsDeserted(Seat seat) => seat.Node == self || PeerOf(seat.Node) is { HasEnded: true } or { IsHeard: true, Status.TableId: 0 };

    private bool LetsThisNodeBegin(Peer peer)
    {
        if (peer.IsHeard)
        {
            return peer.Status.TableId == 0 && peer.Status.SeatId > _seatId;
        }

        return HasWaitedInVain || !peer.IsPresent;
    }

    private void TakeNextSeatId()
    {
        _seatId++;
        _weight = 0;
    }

    private void Install(PartitionTable next)
    {
        // Other seats have other majorities, which know nothing of the leases that were granted so far.
        if (Seat is null || next.Number != Table!.Number + 1 || !next.Seats.SequenceEqual(Table.Seats))
        {
            if (LeaseEnd == TimeSpan.MaxValue)
            {
                LeaseEnd = _now + CacheTiming.Lease;
            }

            foreach (var other in next.Seats.Where(seat => seat.Node != self))
            {
                PeerOf(other.Node).GrantedAt = _now;
            }
        }

        _vote = next.Find(_seatId) is { } own ? new TableVote(new Council(next, own, PeerOf)) : null;
        Table = next;
        _wasInTime = null;
    }

    private void Resign(SeatEnd reason, PartitionTable? next)
    {
        var isOrderly = _wasInTime == true || (reason == SeatEnd.Merged && Table!.Ties == 0);
        if (!isOrderly)
        {
            Lapses++;
        }

        if (reason == SeatEnd.Expelled)
        {
            _rest = ChooseNextRest();
            _restEnd = _now + _rest;
        }
        else if (reason == SeatEnd.Merged && _weight > 0)
        {
            _restEnd = _now + FirstRest; // so that its writes are merged at the owners that know what the other half wrote
        }

        SeatsLost++;
        LastSeatEnd = _isStopping && reason == SeatEnd.Expelled ? SeatEnd.HandedOver : reason;
        Table = next;
        _vote = null;
        _wasInTime = null;
        LeaseEnd = default;
        TakeNextSeatId();
    }

    /// <summary>A node that is expelled again and again waits ever longer before it asks for a seat.</summary>
    private TimeSpan ChooseNextRest()
    {
        if (_rest == default || _now - _restEnd > 10 * LongestRest)
        {
            return FirstRest;
        }

        var doubled = 2 * _rest;
        return doubled < LongestRest ? doubled : LongestRest;
    }
}
