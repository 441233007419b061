namespace Gossip.Caching;

/// <summary>The seats of one table as one of them sees them: which are well, and which of them may decide.</summary>
/// <remarks>Each <see cref="ulong"/> is a set of seats, made of their <see cref="Seat.Bit"/>.</remarks>
internal sealed class Council(PartitionTable table, Seat own, Func<NodeInstance, Peer> peerOf)
{
    public PartitionTable Table => table;

    public Seat Own => own;

    /// <summary>The seats whose process has ended, or has given the seat up.</summary>
    public ulong Ended => Others(static peer => peer.HasEnded) | Vacated;

    /// <summary>The seats that surely serve no more.</summary>
    public ulong Released => Others(static peer => peer.Presence == Presence.Left) | Vacated | Saying(HasAcceptedItsRemoval);

    /// <summary>The latest statuses that the other seats sent under this table.</summary>
    public IEnumerable<NodeStatus> Statuses => table.In(Saying(static _ => true)).Select(seat => peerOf(seat.Node).Status);

    /// <summary>Whether this is the oldest seat that seems well. Two seats may think so at once, which only costs time.</summary>
    public bool IsCoordinator
    {
        get
        {
            var unwell = Ended | Others(static peer => peer.IsSuspect || peer.QuietBeats > CacheTiming.ShortBeats);
            return OldestOf(~unwell) == own && !IsMajority(AccusersOf(own));
        }
    }

    /// <summary>Whether so many seats have ended unseen that no quorum can come about.</summary>
    public bool IsHopeless => Ended != 0
        && !AwaitsNewsAfterPause
        && Judge(Remaining) is QuorumFinding.Minority or QuorumFinding.RestIsRunning or QuorumFinding.RestMayHaveGoneOn;

    /// <summary>Whether a remaining seat has not answered since this node's pause. It may have a later table, without the seats that have ended.</summary>
    private bool AwaitsNewsAfterPause => Overlap(Remaining, Others(static peer => peer.MayHaveGoneOn && !peer.IsSilent));

    private ulong Remaining => table.All & ~Ended;

    /// <summary>The seats whose node has, or asks for, a later seat.</summary>
    private ulong Vacated => table.Where(seat => seat != own && IsVacated(seat));

    public ulong Others(Func<Peer, bool> condition) => table.Where(seat => seat != own && condition(peerOf(seat.Node)));

    /// <summary>Finds the other seats that have said something under this table.</summary>
    public ulong Saying(Func<NodeStatus, bool> condition) => table.Where(seat => seat != own && Says(seat, condition));

    public bool IsMajority(ulong seats) => 2 * PartitionTable.CountOf(seats) > table.Seats.Length;

    /// <summary>Whether these seats may choose the next table without the rest.</summary>
    public bool IsQuorum(ulong seats) => Judge(seats) is QuorumFinding.Majority or QuorumFinding.RestIsSilent;

    /// <summary>Finds the first row of the manual's table that applies to one side of a split.</summary>
    public QuorumFinding Judge(ulong side)
    {
        if (IsMajority(side))
        {
            return QuorumFinding.Majority;
        }

        var rest = FindRest(side);
        if (side == 0 || PartitionTable.CountOf(side) < PartitionTable.CountOf(rest))
        {
            return QuorumFinding.Minority;
        }

        if (rest != 0 && Includes(Others(IsOnlyLate), rest))
        {
            return QuorumFinding.RestIsRunning;
        }

        if (Overlap(rest, Vacated | Others(static peer => peer.MayHaveGoneOn)))
        {
            return QuorumFinding.RestMayHaveGoneOn;
        }

        var beats = CountBeatsToWait(side, rest);
        if (Overlap(rest, Others(peer => peer.QuietBeats < beats)))
        {
            return QuorumFinding.Waiting;
        }

        return QuorumFinding.RestIsSilent;
    }

    /// <summary>Finds the seats that have ended, or that half of the remaining ones suspect.</summary>
    /// <param name="suspects">The seats that this one suspects.</param>
    public ulong FindSick(ulong suspects)
    {
        var accused = Statuses.Aggregate(suspects, static (all, status) => all | status.Suspects);
        return Ended | table.Where(seat => Includes(accused, seat.Bit) && HasEnoughAccusers(seat, suspects));
    }

    /// <summary>Whether others can find this seat sick although it does not: exactly half suspect it, and the blame is not simply mutual.</summary>
    public bool IsDisputed(ulong suspects)
    {
        var remaining = Remaining;
        var count = PartitionTable.CountOf(remaining);
        var accusers = AccusersOf(own);
        var isAccusedByHalf = 2 * PartitionTable.CountOf(accusers) == count;
        var suspectsMost = 2 * PartitionTable.CountOf(suspects & remaining) > count;
        var trustsAnAccuser = !Includes(suspects, accusers);
        return isAccusedByHalf && (suspectsMost || trustsAnAccuser);
    }

    /// <summary>Finds the starved seats that no partition depends on. They get no new lease, so the old one runs out while they are judged.</summary>
    public ulong FindDispensable(TimeSpan ownDelay)
    {
        var starved = Others(peer => peer.IsStarved(ownDelay));
        if (starved == 0)
        {
            return 0;
        }

        var areNeeded = table.Partitions.Any(partition => Includes(starved, partition.Readers));
        return areNeeded ? 0 : starved;
    }

    /// <summary>Gets the end of the lease that a majority has granted, if this node grants it too.</summary>
    public TimeSpan FindLeaseEnd()
    {
        var neededGrants = table.Seats.Length / 2;
        if (neededGrants == 0)
        {
            return TimeSpan.MaxValue;
        }

        var ends = Statuses.Where(static status => status.Grants).Select(static status => status.Echo + CacheTiming.Lease);
        return ends.OrderDescending().ElementAtOrDefault(neededGrants - 1);
    }

    private static bool Includes(ulong seats, ulong part) => (seats & part) == part;

    private static bool Overlap(ulong seats, ulong others) => (seats & others) != 0;

    private static bool HasAcceptedItsRemoval(NodeStatus status) => status.Accepted is { } next && !next.Table.Has(status.SeatId);

    /// <summary>The silence of a running node is no split, until the cache is halfway to giving up. Then a firewall lets only datagrams pass.</summary>
    private static bool IsOnlyLate(Peer peer) => peer.Presence == Presence.Running && peer.QuietBeats < CacheTiming.HopelessBeats / 2;

    private Seat OldestOf(ulong seats) => table.In(seats).First();

    private bool Says(Seat seat, Func<NodeStatus, bool> condition)
    {
        var status = peerOf(seat.Node).Status;
        return status.TableId == table.Id && status.SeatId == seat.Id && condition(status);
    }

    /// <summary>A node's ids count up, so an earlier status is not taken for a later one.</summary>
    private bool IsVacated(Seat seat)
    {
        var latestId = peerOf(seat.Node).Status.SeatId;
        return latestId != 0 && unchecked((long)(latestId - seat.Id)) > 0;
    }

    /// <summary>Finds the seats that could be the other side of a split.</summary>
    private ulong FindRest(ulong side)
    {
        var readers = table.Partitions.Aggregate(0UL, static (all, partition) => all | partition.Readers);
        var unused = Vacated & ~readers;
        var excused = Others(static peer => peer.IsExcused);
        return table.All & ~(side | unused | excused);
    }

    /// <summary>The half without the oldest seat waits longer, so that it can learn that the other half has gone on.</summary>
    private int CountBeatsToWait(ulong side, ulong rest)
    {
        var isLarger = PartitionTable.CountOf(side) > PartitionTable.CountOf(rest);
        var hasOldest = Includes(side, OldestOf(side | rest).Bit);
        return isLarger || hasOldest ? CacheTiming.SilentBeats : CacheTiming.LostBeats;
    }

    /// <summary>Finds the other seats that this one hears, and that suspect a seat.</summary>
    private ulong AccusersOf(Seat seat) => Others(static peer => peer.IsHeard) & Saying(status => Includes(status.Suspects, seat.Bit));

    private bool HasEnoughAccusers(Seat seat, ulong suspects)
    {
        var accusers = PartitionTable.CountOf(AccusersOf(seat));
        var isSuspectedHere = Includes(suspects, seat.Bit);
        if (isSuspectedHere)
        {
            accusers++;
        }

        var remaining = PartitionTable.CountOf(Remaining);
        if (2 * accusers != remaining)
        {
            return 2 * accusers > remaining;
        }

        // Two halves that hear and blame each other prove nothing.
        var isMutual = isSuspectedHere && Includes(AccusersOf(own), seat.Bit);
        return seat != own && !isMutual;
    }
}
