using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>Keeps a node from starting beside another process with its id, as on a machine that was copied with its data directory.</summary>
/// <param name="directory">The node's directory, or null.</param>
/// <param name="place">Where the node runs now.</param>
/// <param name="table">The node's part of the table. It has not started.</param>
internal sealed class CopyGuard(ReplicaDirectory? directory, NodePlace place, AgreementHost table)
{
    private Guid Store => directory is null ? default : table.Setup.Acceptor.Store;

    /// <summary>Where the directory was last used. Null for a new directory, and for one of an earlier release.</summary>
    private NodePlace? Earlier => directory?.Note is { Machine.Length: > 0 } note ? new NodePlace(note.Machine, note.Advertised) : null;

    /// <param name="hasFixedSeeds">Whether the seeds are machines. A container often has a new name, and must not wait.</param>
    public Claimant CreateClaimant(bool hasFixedSeeds)
    {
        var isOnSameMachine = Earlier?.Machine == place.Machine;
        var isAtSameAddress = Earlier?.Advertised == place.Advertised;
        var rank = (isOnSameMachine, isAtSameAddress) switch
        {
            (true, true) => 2,
            (false, false) => 0,
            _ => 1,
        };
        var awaitsOriginal = hasFixedSeeds && Earlier is not null && !isOnSameMachine;
        return new Claimant(Store, (byte)rank, awaitsOriginal, IsNew: directory?.HasTable != true, GiveWay);
    }

    private GossipException GiveWay(Twin? twin)
    {
        var other = twin is { } known ? $"The process at {known.Endpoint}" : "Another running process";
        if (directory is null)
        {
            return new GossipJoinException(
                JoinFailure.DuplicateId,
                $"{other} has this node's identity, so this node does not run. Give each process its own {nameof(GossipOptions.NodeId)}, or leave it out. "
                + "Two processes that advertise the same address also have the same identity.");
        }

        if (twin?.Store != Store)
        {
            return new GossipJoinException(
                JoinFailure.DuplicateId,
                $"{other} has the identity that is stored in this node's data directory '{directory.Path}', so this node does not run. "
                + "The directory may be a copy. An identity can also come from the address at which a directory was first used. "
                + $"Give one of the two processes an empty directory, and a {nameof(GossipOptions.NodeId)} of its own. {DataLoss.OfDirectory}.");
        }

        // The mark keeps a copy that is restarted again and again from slipping in while its original restarts. An original may have the only recent data.
        if (Earlier == place)
        {
            return new TableStoreException(
                TableStoreFailure.Superseded,
                $"{other} runs on a copy of this node's data directory '{directory.Path}', so this node does not run. If other voters have the data, "
                + $"move this directory away, and start the node with an empty one. Otherwise stop that process, and empty its copy. {DataLoss.OfDirectory}.");
        }

        table.MarkOutdated();
        return new TableStoreException(
            TableStoreFailure.Superseded,
            $"{other} runs on a copy of this node's data directory '{directory.Path}', or on its original. Two copies must never vote, so this node does not "
            + $"run. Empty '{directory.Path}' on this machine, and start the node again. It then gets the data from the other members. "
            + $"If {nameof(GossipOptions.NodeId)} is set, change it too. {DataLoss.OfDirectory}.");
    }
}

/// <summary>Where a node runs. A copy of a machine has another address, and mostly another name.</summary>
internal sealed record NodePlace(string Machine, string Advertised);
