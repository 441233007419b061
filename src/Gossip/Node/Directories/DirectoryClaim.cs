using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Node;

/// <summary>
/// Connects an <see cref="IdentityClaim"/> to the data directory: reads the claim's evidence from it, and marks it as outdated if a copy wins.
/// </summary>
/// <param name="directory">The node's directory, or null.</param>
/// <param name="table">The node's part of the table. It has not started.</param>
internal sealed class DirectoryClaim(ReplicaDirectory? directory, RegisterHost table)
{
    /// <param name="place">Where the node runs now.</param>
    /// <param name="hasFixedSeeds">Whether the seeds are fixed. Only then does a new machine name suggest a copy: containers often change names.</param>
    public ClaimEvidence ReadGrounds(NodeLocation place, bool hasFixedSeeds)
    {
        if (directory is null || table.DurableStorage is not { } storage)
        {
            return new ClaimEvidence(Guid.Empty, Rank: 0, IsNew: true);
        }

        var grounds = new ClaimEvidence(storage.Id, Rank: 0, IsNew: !directory.HasTable)
        {
            Openings = (ulong)directory.ActiveOpening,
            NewOpening = (ulong)table.Setup.OpenCount,
            EmptyOpenings = (ulong)(directory.Metadata?.EmptyOpening ?? 0),
            Token = storage.Ownership.OpenToken,
            ReadToken = storage.Ownership.ReadOpenToken,
        };
        if (directory.Metadata is not { Machine.Length: > 0 } lastUse) // the directory is new, or of an earlier release
        {
            return grounds;
        }

        var isOnSameMachine = lastUse.Machine == place.Machine;
        var isAtSameAddress = lastUse.Advertised == place.Advertised;
        var rank = (isOnSameMachine ? 1 : 0) + (isAtSameAddress ? 1 : 0);
        return grounds with { Rank = (byte)rank, MayBeCopy = hasFixedSeeds && !isOnSameMachine };
    }

    /// <summary>Gets the error of a node that must not run. A directory whose copy runs is marked, because it lacks that copy's votes.</summary>
    public GossipException Yield(IdentityClaim claim)
    {
        var other = claim.Winner is { } winner ? $"The process at {winner.Endpoint}" : "Another running process";
        if (directory is null)
        {
            return new GossipJoinException(
                JoinFailure.DuplicateId,
                $"{other} has this node's identity, so this node cannot run. Give each process its own {nameof(GossipOptions.NodeId)}, or leave it unset. "
                + "Two processes that advertise the same address also have the same identity.");
        }

        if (claim.IsLostOnSameDirectory)
        {
            return new TableStoreException(
                TableStoreFailure.InUse,
                $"{other} is using this node's data directory '{directory.Path}', whose file locks do not work across machines. "
                + "It can no longer vote. Stop that process, and then restart this one.");
        }

        if (!claim.IsLostToCopy)
        {
            return new GossipJoinException(
                JoinFailure.DuplicateId,
                $"{other} has the identity stored in the data directory '{directory.Path}', so this node cannot run. The directory may be a copy, or was first "
                + $"used at that process's address. Give one process an empty directory and its own {nameof(GossipOptions.NodeId)}. "
                + $"{DataLossWarning.OfDirectory}.");
        }

        if (table.DurableStorage is { } storage && storage.Ownership.IsTakenOver())
        {
            return StorageErrors.TakenOver(directory.Path);
        }

        table.MarkOutdated();
        return new TableStoreException(
            TableStoreFailure.Superseded,
            $"{other} is using another copy of the data directory '{directory.Path}', "
            + $"so this node cannot run, and its directory is marked as outdated. {OutdatedMark.DescribeRemedy()}");
    }
}

/// <summary>Where a node runs. A copy of a machine has another address, and mostly another name.</summary>
internal sealed record NodeLocation(string Machine, string Advertised);
