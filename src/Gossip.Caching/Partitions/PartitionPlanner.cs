using System.Collections.Immutable;
using System.Numerics;

namespace Gossip.Caching;

/// <summary>Plans the next table: which members are expelled, which nodes are admitted, and the next step of each partition towards its owners.</summary>
/// <remarks>Each <see cref="ulong"/> is a set of members, made of their <see cref="CacheMember.Bit"/>.</remarks>
internal sealed class PartitionPlanner
{
    // The last result of ChooseOwners with its arguments, because the coordinator plans at each status.
    private ulong[] _owners = [];
    private CacheMember[] _candidates = [];
    private int _copies;

    /// <summary>Returns null if the table should stay as it is.</summary>
    public PartitionTable? Plan(QuorumView quorum, NodeStatus own, IEnumerable<CachePeer> peers)
    {
        var table = quorum.Table;
        var unhealthy = quorum.FindUnhealthy(own.Suspects);
        var copied = FindMembers(quorum, own, static status => status.HasCopied);
        var expelled = FindExpelled(quorum, unhealthy, copied);
        if (expelled != 0)
        {
            return Expel(quorum, expelled);
        }

        if (!MayMovePartitions(quorum, own))
        {
            return null;
        }

        var stopping = FindMembers(quorum, own, static status => status.IsStopping);
        var next = Admit(table, peers, isUrgent: (table.All & ~stopping) == 0);
        var staying = next.All & ~stopping;
        if (staying == 0)
        {
            return null; // while all nodes stop, they keep the entries for their last requests
        }

        var healthy = staying & ~unhealthy;
        var candidates = healthy != 0 ? healthy : staying;
        var copies = quorum.Statuses.Append(own).Max(static status => status.Copies);
        var owners = ChooseOwners([.. next.In(candidates)], copies);
        ImmutableArray<Partition> partitions = [.. table.Partitions.Select((partition, i) => Advance(partition, owners[i], copied))];

        var handedOver = stopping & ~WritersOf(partitions);
        next = next with { NonVoters = MachineVoteLimit.ChooseNonVoters(next, next.All & ~handedOver, MachineOf) };
        var hasSameMembers = handedOver == 0 && next.All == table.All && next.NonVoters == table.NonVoters;
        if (hasSameMembers && partitions.SequenceEqual(table.Partitions))
        {
            return null;
        }

        return (next with { Partitions = partitions }).Without(handedOver);

        ulong MachineOf(CacheMember member) => member == quorum.Own ? own.Machine : quorum.StatusOf(member).Machine;
    }

    /// <summary>Finds the members whose status meets a condition, including this one.</summary>
    private static ulong FindMembers(QuorumView quorum, NodeStatus own, Func<NodeStatus, bool> condition) =>
        quorum.Reporting(condition) | (condition(own) ? quorum.Own.Bit : 0);

    private static ulong WritersOf(IEnumerable<Partition> partitions) => partitions.Aggregate(0UL, static (all, partition) => all | partition.Writers);

    /// <summary>An unhealthy member with the last copy of a partition hands that over first, or gets some time to return.</summary>
    private static ulong FindExpelled(QuorumView quorum, ulong unhealthy, ulong copied)
    {
        if (unhealthy == 0 || unhealthy == quorum.Table.All)
        {
            return 0;
        }

        var endangered = quorum.Table.Partitions.Where(partition => (FindFullCopies(partition, copied) & ~unhealthy) == 0);
        var lost = quorum.Ended | quorum.Others(static peer => peer.MissedHeartbeats >= CacheTiming.LostHeartbeats);
        var needed = WritersOf(endangered) & ~lost;
        return unhealthy & ~needed;
    }

    private static ulong FindFullCopies(Partition partition, ulong copied) => partition.Readers | (partition.Writers & copied);

    private static PartitionTable? Expel(QuorumView quorum, ulong expelled)
    {
        var table = quorum.Table;
        var silent = quorum.Others(static peer => peer.IsSilent || peer.HasEnded) & ~quorum.Released;
        if (quorum.IsMajority(table.All & ~silent))
        {
            return table.Without(expelled);
        }

        // Without a majority, all silent members go at once. Otherwise the halves of a split could keep each other in different tables.
        if ((silent & ~expelled) != 0)
        {
            return null;
        }

        return table.Without(expelled) with { Ties = table.Ties + 1 };
    }

    private static bool MayMovePartitions(QuorumView quorum, NodeStatus own)
    {
        // A member must see each step of a partition. If it missed one, it could serve or keep entries that writes no longer reach.
        var haveAllThisTable = FindMembers(quorum, own, static _ => true) == quorum.Table.All;
        if (!haveAllThisTable || quorum.Others(static peer => peer.HasEnded || peer.MissedHeartbeats >= CacheTiming.GraceHeartbeats) != 0)
        {
            return false;
        }

        // Two coordinators can disagree about which members are healthy, and would move the same partitions back and forth.
        return !quorum.IsDisputed(own.Suspects) && !quorum.HasOlderRival(own.Suspects);
    }

    private static PartitionTable Admit(PartitionTable table, IEnumerable<CachePeer> peers, bool isUrgent)
    {
        var next = table;
        var freeSlots = PartitionTable.MaxMembers - table.Members.Length;
        foreach (var peer in peers.Where(peer => MayJoin(table, peer, isUrgent)).Take(freeSlots))
        {
            var slot = BitOperations.TrailingZeroCount(~next.All);
            var member = new CacheMember(peer.Status.MemberId, peer.Node.Id, peer.Node.Generation, slot);
            next = next with { Members = next.Members.Add(member) };
        }

        return next;
    }

    private static bool MayJoin(PartitionTable table, CachePeer peer, bool isUrgent)
    {
        var isResponding = peer.IsReachable && peer.MissedHeartbeats < CacheTiming.GraceHeartbeats;
        var wantsToJoin = !peer.Status.IsStopping && peer.Status.TableId == table.Id;
        if (!isResponding || !wantsToJoin || table.HasNode(peer.Node))
        {
            return false;
        }

        // When all members stop, a slow successor is better than losing the entries.
        return isUrgent || (peer.IsPrompt && !peer.Status.IsBackingOff);
    }

    /// <summary>A move takes three tables: the new owner gets the writes and copies, then it takes over the reads, then the old one is released.</summary>
    private static Partition Advance(Partition partition, ulong owners, ulong copied)
    {
        var writers = partition.Sources | owners;
        var readers = partition.Readers | (partition.Writers & writers & copied);
        var areOwnersReady = (readers & owners) == owners;
        return new(areOwnersReady ? owners : readers, writers);
    }

    /// <summary>Rendezvous hashing, which moves only the partitions that a member gains or loses.</summary>
    private static ulong OwnersOf(int partition, CacheMember[] candidates, int copies) => candidates
        .OrderBy(member => CacheKeyPrefixes.Mix(member.Id ^ CacheKeyPrefixes.Mix((ulong)partition)))
        .Take(copies)
        .Aggregate(0UL, static (set, member) => set | member.Bit);

    private ulong[] ChooseOwners(CacheMember[] candidates, int copies)
    {
        if (copies != _copies || !candidates.SequenceEqual(_candidates))
        {
            _candidates = candidates;
            _copies = copies;
            _owners = [.. Enumerable.Range(0, PartitionTable.Size).Select(partition => OwnersOf(partition, candidates, copies))];
        }

        return _owners;
    }
}
