namespace Gossip.Caching;

/// <summary>The seats of one table as one of them sees them: which are well, and which of them may decide.</summary>
internal sealed class Council(PartitionTable table, Seat own, Func<NodeInstance, Peer> peerOf)
{
    public PartitionTable Table => table;

    public Seat Own => own;

    /// <summary>The seats whose process has ended, or has given the seat up.</summary>
    public ulong Ended => Others(static peer => peer.HasEnded) | Vacated;

    /// <summary>The seats that surely serve no more.</summary>
    public ulong Released => Others(static peer => peer.Presence == Presence.Left) | Vacated
        | Saying(static status => status.Accepted?.Table.Has(status.SeatId) == false);

    /// <summary>The latest statuses that the other seats sent under this table.</summary>
    public IEnumerable<NodeStatus> Statuses => table.In(Saying(static _ => true)).Select(seat => peerOf(seat.Node).Status);

    /// <summary>Whether this is the oldest seat that seems well. Two seats may think so at once, which only costs time.</summary>
    public bool IsCoordinator => table.In(~(Ended | Others(static peer => peer.IsSuspect || peer.QuietBeats > CacheTiming.ShortBeats))).First() == own
        && !IsMajority(Others(static peer => peer.IsHeard) & Saying(status => (status.Suspects & own.Bit) != 0));

    /// <summary>Whether so many seats have ended unseen that no quorum can come about.</summary>
    public bool IsHopeless => Ended is not 0 and var ended && !IsQuorum(table.All & ~ended, hasWaited: true);

    /// <summary>A node's ids count up, so an earlier status is not taken for a later one.</summary>
    private ulong Vacated =>
        table.Where(seat => seat != own && peerOf(seat.Node).Status.SeatId is not 0 and var latest && unchecked((long)(latest - seat.Id)) > 0);

    public ulong Others(Func<Peer, bool> condition) => table.Where(seat => seat != own && condition(peerOf(seat.Node)));

    /// <summary>Finds the other seats that have said something under this table.</summary>
    public ulong Saying(Func<NodeStatus, bool> condition) => table.Where(seat =>
        seat != own && peerOf(seat.Node).Status is var status && (status.TableId, status.SeatId) == (table.Id, seat.Id) && condition(status));

    public bool IsMajority(ulong seats) => 2 * PartitionTable.CountOf(seats) > table.Seats.Length;

    /// <summary>
    /// A majority decides. So does half of those that did not end before this node's eyes, if the rest is silent: at once with the oldest seat, and
    /// else after a wait in which it would learn that the other half has gone on. While gossip finds all the rest running, their silence is no split,
    /// until the cache is halfway to giving up: then a firewall lets only datagrams pass.
    /// </summary>
    public bool IsQuorum(ulong seats, bool hasWaited = false)
    {
        if (IsMajority(seats))
        {
            return true;
        }

        var unused = Vacated & ~table.Partitions.Aggregate(0UL, static (readers, partition) => readers | partition.Readers);
        var rest = table.All & ~(seats | unused | Others(static peer => peer.IsExcused));
        var lead = PartitionTable.CountOf(seats) - PartitionTable.CountOf(rest);
        var isOnlyLate = rest != 0 && (rest & ~Others(static peer => peer is { Presence: Presence.Running, QuietBeats: < CacheTiming.HopelessBeats / 2 })) == 0;
        if (seats == 0 || lead < 0 || isOnlyLate)
        {
            return false;
        }

        var beats = hasWaited ? 0 : lead > 0 || (table.In(seats | rest).First().Bit & seats) != 0 ? CacheTiming.SilentBeats : CacheTiming.LostBeats;
        return (rest & (Vacated | Others(peer => peer.MayHaveGoneOn || peer.QuietBeats < beats))) == 0;
    }

    /// <summary>Finds the seats that have ended, or that half of the running ones suspect. Two halves that hear and blame each other prove nothing.</summary>
    public ulong FindSick(ulong suspects)
    {
        var (ended, heard) = (Ended, Others(static peer => peer.IsHeard));
        var (running, blaming) = (PartitionTable.CountOf(table.All & ~ended), heard & Saying(status => (status.Suspects & own.Bit) != 0));
        var accused = Statuses.Aggregate(suspects, static (all, status) => all | status.Suspects);
        return ended | table.Where(seat => (accused & seat.Bit) != 0 && 2 * CountAccusers(seat) >= running + ((blaming & suspects & seat.Bit) != 0 ? 1 : 0)
            && (seat != own || 2 * CountAccusers(seat) > running));

        int CountAccusers(Seat seat) =>
            PartitionTable.CountOf(heard & Saying(status => (status.Suspects & seat.Bit) != 0)) + PartitionTable.CountOf(suspects & seat.Bit);
    }

    /// <summary>Whether this seat suspects most seats, while exactly half suspect it. Others can then find it sick although it does not.</summary>
    public bool IsDisputed(ulong suspects)
    {
        var running = table.All & ~Ended;
        var accusers = Others(static peer => peer.IsHeard) & Saying(status => (status.Suspects & own.Bit) != 0);
        var count = PartitionTable.CountOf(running);
        return 2 * PartitionTable.CountOf(accusers) == count && 2 * PartitionTable.CountOf(suspects & running) > count;
    }

    /// <summary>Finds the starved seats that no partition depends on. They get no new lease, so the old one runs out while they are judged.</summary>
    public ulong FindDispensable(TimeSpan ownDelay) => Others(peer => peer.IsStarved(ownDelay)) is not 0 and var starved
        && table.Partitions.All(partition => (partition.Readers & ~starved) != 0) ? starved : 0;

    /// <summary>Gets the end of the lease that a majority has granted, if this node grants it too.</summary>
    public TimeSpan FindLeaseEnd() => table.Seats.Length == 1 ? TimeSpan.MaxValue
        : Statuses.Where(static status => status.Grants).Select(static status => status.Echo + CacheTiming.Lease).OrderDescending()
            .ElementAtOrDefault((table.Seats.Length / 2) - 1);
}
