using Gossip.Paxos;
using Gossip.Runtime;
using Gossip.Swim;

namespace Gossip.PaxosHost;

/// <summary>The options that all registers of a node share. A register is a value replicated by consensus: the table or the lock store.</summary>
/// <param name="Label">The names of the cluster and the node.</param>
/// <param name="DataDirectory">The full path of the data directory, or null to keep the votes in memory.</param>
/// <param name="OffersVote">Whether the node may become a voter.</param>
/// <param name="Zone">The failure zone of the node.</param>
/// <param name="Timing">The timing of the membership protocol.</param>
/// <param name="Metrics">Measures the registers.</param>
internal sealed record RegisterSettings(ReplicaLabel Label, string? DataDirectory, bool OffersVote, string Zone, ProtocolTiming Timing, RegisterMetrics Metrics)
{
    /// <summary>What messages call the table.</summary>
    public string TableName { get; init; } = "table";

    /// <inheritdoc cref="PaxosSetup.MinVoters"/>
    public int MinVoters { get; init; } = 1;

    /// <inheritdoc cref="PaxosSetup.IsBeyondLoopback"/>
    public bool IsBeyondLoopback { get; init; }

    /// <inheritdoc cref="PaxosAnnouncement.Kernel"/>
    public ulong Kernel { get; init; }

    /// <inheritdoc cref="PaxosSetup.LeftVoters"/>
    public IReadOnlyList<NodeId> LeftVoters { get; init; } = [];

    /// <summary>Whether storage that may lose an acknowledged write is refused.</summary>
    public bool GuardsStorage { get; init; }

    /// <inheritdoc cref="PaxosSetup.BootstrapError"/>
    public string? BootstrapError { get; init; }

    /// <inheritdoc cref="PaxosSetup.KnowsLockStore"/>
    public Func<bool> KnowsLockStore { get; init; } = static () => false;

    /// <inheritdoc cref="PaxosSetup.MissingVotersHint"/>
    public string MissingVotersHint { get; init; } = "";

    /// <summary>Whether other nodes can reach this one without opening a connection, which takes longer.</summary>
    public bool HasDatagrams { get; init; }

    /// <summary>Whether members learn of a new node only when they next ask their seed providers. False if a database lists the members.</summary>
    public bool IsFoundByPolling { get; init; }

    /// <summary>Whether the node's lease is shorter than the default, so that its renewals have little time to spare.</summary>
    public bool HasShortLease { get; init; }

    /// <summary>Null outside of a simulation.</summary>
    public DiskDelay? DiskDelay { get; init; }

    /// <summary>What to do with a damaged replica.</summary>
    public DamagePolicy DamagePolicy { get; init; }

    /// <summary>For the lock store: the table's storage, which has claimed the whole data directory. Otherwise null.</summary>
    public DiskStorage? TableStorage { get; init; }

    private TimeSpan LongListening => Timing.ReconnectMin * 2;

    private TimeSpan BriefListening => HasDatagrams ? Timing.CallInterval * 3 : Timing.ReconnectMin;

    /// <summary>Opens or creates the storage in which this node keeps its votes and its copy of a register.</summary>
    /// <param name="node">The node.</param>
    /// <param name="role">The register.</param>
    /// <param name="path">The replica's directory, or null to keep the replica in memory.</param>
    /// <param name="newReplicaId">The id to assign if a new replica is created.</param>
    /// <param name="openingId">A random id that records which process opened the replica last. See <see cref="ReplicaIdentity.OpenToken"/>.</param>
    /// <param name="format">Decodes the stored values.</param>
    /// <param name="cancellationToken">Cancels the wait for another process that has the files open.</param>
    public async Task<IAcceptorStorage> OpenStorageAsync(
        INodeContext node, RegisterRole role, string? path, Guid newReplicaId, Guid openingId, IRegisterFormat format, CancellationToken cancellationToken)
    {
        if (path is null)
        {
            return new MemoryStorage(newReplicaId);
        }

        await (DiskDelay?.Invoke(path, isOpening: true).WaitAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        if (TableStorage is { } table && table.Ownership.IsTakenOver())
        {
            throw StorageErrors.TakenOver(table.Path); // the opening would take the lock store from the directory's new owner
        }

        var isTable = path == DataDirectory; // the table opens before the node has claimed its identity, so its open count is written later
        var storage = await SharingViolation.RetryAsync(
            () => DiskStorage.Open(
                path, node.Self.Id, newReplicaId, new ValueFormat(format), label: Label, openToken: openingId, policy: DamagePolicy, defersCount: isTable),
            node.TimeProvider,
            cancellationToken).ConfigureAwait(false);
        storage.WriteDelay = DiskDelay is { } delay ? () => delay(path, isOpening: false) : null;
        PaxosLog.StoreOpened(node.Logger, role.Name, path);
        if (storage.Damage is { } damage)
        {
            PaxosLog.StoreDamaged(node.Logger, role.Name, damage.File, damage.Problem, damage.Folder);
        }
        else if (storage.TornWrite is { } tornWrite)
        {
            PaxosLog.LogCut(node.Logger, role.Name, tornWrite);
        }

        if (!storage.IsSafeFromPowerLoss && GuardsStorage)
        {
            await storage.DisposeAsync().ConfigureAwait(false);
            throw new GossipOptionsException([
                $"The file system of '{path}' cannot flush files or directories, so a power failure could lose acknowledged writes. "
                + "Set Table.DataDirectory to a local file system or a block volume. If the data may be lost, set Table.AcceptLoss."]);
        }

        return storage;
    }

    /// <summary>Creates the settings that describe this node to a register's consensus engine.</summary>
    public PaxosSetup CreateSetup(INodeContext node, IAcceptorStorage storage, IRegisterFormat format, BootstrapPlan bootstrap, ulong randomSeed) => new()
    {
        Self = node.Self,
        Acceptor = new AcceptorId(node.Self.Id, storage.Id),
        Address = node.Endpoint,
        Cluster = Label.ClusterName + "\0" + Label.ServiceId,
        Format = format,
        Bootstrap = bootstrap,
        BootstrapError = BootstrapError,
        KnowsLockStore = KnowsLockStore,
        LeftVoters = LeftVoters,
        Kernel = Kernel,
        FindSilentSeeds = () => node.SilentSeeds,
        MissingVotersHint = MissingVotersHint,
        IsReceivingFrom = id => node.View.Find(id) is { IsLocal: false } member && node.Transport.IsReceivingFrom(member.Endpoint),
        IsDurable = storage.IsDurable,
        DataDirectory = DataDirectory,
        OffersVote = OffersVote,
        IsBeyondLoopback = IsBeyondLoopback,
        RefusesLoss = GuardsStorage && !storage.IsDurable,
        IsClient = !node.SpreadsMetadata,
        Zone = Zone,
        MinVoters = OffersVote ? MinVoters : 1,
        HasMinVoters = MinVoters > 1,
        OpenCount = storage is DiskStorage durable ? durable.Ownership.OpenCount : 0,
        ReplacesDamagedStorage = storage is DiskStorage { ReplacesDamaged: true },
        RandomSeed = randomSeed,
        ClientTiming = new ClientTiming { MaxBypassedBytes = HasShortLease ? SlowLinkLimits.MaxBypassedBytesForShortLease : SlowLinkLimits.MaxBypassedBytes },

        // Wait long enough for the members to contact this node if it has just restarted.
        BootstrapTiming = new BootstrapTiming
        {
            VolatileStartDelay = LongListening,
            StartDelay = IsFoundByPolling ? LongListening : BriefListening,
        },
    };
}

/// <summary>Simulates the time that it takes to open a directory, or to write to it once.</summary>
internal delegate Task DiskDelay(string directory, bool isOpening);
