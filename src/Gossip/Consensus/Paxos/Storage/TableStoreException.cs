using Gossip.Paxos;

namespace Gossip;

/// <summary>
/// The exception that is thrown when a node cannot use its data directory (<see cref="TableOptions.DataDirectory"/>). The node does not start, because voting
/// without the record of its earlier votes could undo the cluster's decisions.
/// </summary>
public sealed class TableStoreException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableStoreException(TableStoreFailure failure, string message, Exception? innerException = null)
        : base(message, innerException) => Failure = failure;

    /// <summary>Gets the reason for the failure. The exception's message explains it and names the remedy.</summary>
    public TableStoreFailure Failure { get => (TableStoreFailure)Get(0); private init => Set((int)value); }

    /// <summary>The details of <see cref="TableStoreFailure.Damaged"/>.</summary>
    internal StorageDamage? Damage { get; init; }
}

/// <summary>The reasons why the data directory of a table cannot be used.</summary>
public enum TableStoreFailure
{
    /// <summary>The directory cannot be read or written, or the disk is full.</summary>
    Unwritable = 0,

    /// <summary>Another process is using the directory.</summary>
    InUse = 1,

    /// <summary>A file in the directory is missing, or is damaged in a way that no crash can cause.</summary>
    Damaged = 2,

    /// <summary>
    /// The directory belongs to a node with another <see cref="GossipOptions.NodeId"/>. Either the directory was copied, or that option was changed.
    /// </summary>
    OfAnotherNode = 3,

    /// <summary>The directory was written by a newer version of this library.</summary>
    TooNew = 4,

    /// <summary>
    /// The directory was copied or restored from a backup, and another copy has been in use. This copy lacks the votes that the other copy recorded.
    /// </summary>
    Superseded = 5,

    /// <summary>File locks have no effect in the directory, so two nodes could use it at the same time.</summary>
    NotLockable = 6,

    /// <summary>The directory belongs to a cluster with another <see cref="GossipOptions.ClusterName"/> or <see cref="GossipOptions.ServiceId"/>.</summary>
    OfAnotherCluster = 7,

    /// <summary>The directory is in memory, in a container's own layer or on an <c>emptyDir</c>. See <see cref="TableOptions.AcceptLoss"/>.</summary>
    Volatile = 8,
}
