using System.Collections.Immutable;
using System.Numerics;

namespace Gossip.Caching;

/// <summary>Plans the next table: who loses a seat, who gets one, and the next step of each partition towards its owners.</summary>
internal sealed class Placement
{
    private (Seat[] Seats, int Copies, ulong[] Owners) _wanted = ([], 0, []);

    /// <summary>Returns null if the table should stay as it is.</summary>
    public PartitionTable? Plan(Council council, NodeStatus own, IEnumerable<Peer> peers)
    {
        var (table, sick, filled) = (council.Table, council.FindSick(own.Suspects), Saying(static status => status.IsFilled));
        if (FindExpelled(council, sick, filled) is not 0 and var expelled)
        {
            // Without a majority, all silent seats go at once. Otherwise the halves of a split could keep each other in different tables.
            var silent = council.Others(static peer => peer.IsSilent || peer.HasEnded) & ~council.Released;
            return council.IsMajority(table.All & ~silent) ? table.Without(expelled)
                : (silent & ~expelled) == 0 ? table.Without(expelled) with { Ties = table.Ties + 1 }
                : null;
        }

        // A seat must see each step of a partition. If it missed one, it could serve or keep entries that writes no longer reach.
        if (Saying(static _ => true) != table.All || council.Others(static peer => peer.HasEnded || peer.QuietBeats >= CacheTiming.ShortBeats) != 0)
        {
            return null;
        }

        if (council.IsDisputed(own.Suspects))
        {
            return null; // this seat and another coordinator would move the same partitions back and forth
        }

        var stopping = Saying(static status => status.IsStopping);
        var next = Admit(table, peers, isUrgent: (table.All & ~stopping) == 0);
        if (((next.All & ~(stopping | sick)) is not 0 and var well ? well : next.All & ~stopping) is not (not 0 and var keepers))
        {
            return null; // while all nodes stop, they keep the entries for their last requests
        }

        var owners = ChooseOwners([.. next.In(keepers)], council.Statuses.Append(own).Max(static status => status.Copies));
        ImmutableArray<Partition> partitions = [.. table.Partitions.Select((partition, i) => Advance(partition, owners[i], filled))];
        var idle = stopping & ~partitions.Aggregate(0UL, static (writers, partition) => writers | partition.Writers);
        return idle == 0 && next.All == table.All && partitions.SequenceEqual(table.Partitions) ? null : (next with { Partitions = partitions }).Without(idle);

        ulong Saying(Func<NodeStatus, bool> condition) => council.Saying(condition) | (condition(own) ? council.Own.Bit : 0);
    }

    /// <summary>A sick seat with the last copy of a partition hands that over first, or gets some time to return.</summary>
    private static ulong FindExpelled(Council council, ulong sick, ulong filled)
    {
        if (sick == 0 || sick == council.Table.All)
        {
            return 0;
        }

        var needed = council.Table.Partitions.Where(partition => ((partition.Readers | (partition.Writers & filled)) & ~sick) == 0)
            .Aggregate(0UL, static (seats, partition) => seats | partition.Writers)
            & sick & ~(council.Ended | council.Others(static peer => peer.QuietBeats >= CacheTiming.LostBeats));

        return sick & ~needed;
    }

    private static PartitionTable Admit(PartitionTable table, IEnumerable<Peer> peers, bool isUrgent) => peers
        .Where(peer => peer is { IsHeard: true, QuietBeats: < CacheTiming.ShortBeats, Status.IsStopping: false } && peer.Status.TableId == table.Id
            && (isUrgent || peer is { IsPrompt: true, Status.IsResting: false }) && table.Seats.All(seat => seat.Node != peer.Node))
        .Take(PartitionTable.MaxSeats - table.Seats.Length)
        .Aggregate(table, static (next, peer) => next with
        {
            Seats = next.Seats.Add(new(peer.Status.SeatId, peer.Node.Id, peer.Node.Generation, BitOperations.TrailingZeroCount(~next.All))),
        });

    /// <summary>A move takes three tables: the new owner gets the writes and copies, then it takes over the reads, then the old one is released.</summary>
    private static Partition Advance(Partition partition, ulong owners, ulong filled)
    {
        var writers = partition.Sources | owners;
        var readers = partition.Readers | (partition.Writers & writers & filled);
        return new((readers & owners) == owners ? owners : readers, writers);
    }

    /// <summary>Rendezvous hashing, which moves only the partitions that a seat gains or loses.</summary>
    private ulong[] ChooseOwners(Seat[] seats, int copies)
    {
        if (copies != _wanted.Copies || !seats.SequenceEqual(_wanted.Seats))
        {
            _wanted = (seats, copies, [.. Enumerable.Range(0, PartitionTable.Size).Select(partition => seats
                .OrderBy(seat => KeySpace.Mix(seat.Id ^ KeySpace.Mix((ulong)partition))).Take(copies).Aggregate(0UL, static (set, seat) => set | seat.Bit))]);
        }

        return _wanted.Owners;
    }
}
