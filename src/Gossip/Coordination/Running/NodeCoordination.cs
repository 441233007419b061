using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Agreement;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Tables;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Provides the locks and the key-value store of a running node. Both live in one register, called the lock store. A register is a value that a group of
/// members (its voters) replicates by consensus. The register is created the first time any node uses a lock or the store; until then, this class does
/// nothing. Once the register exists, nodes that may vote open it automatically, and other nodes open it on first use.
/// </summary>
internal sealed class NodeCoordination : INodeService, ICoordination, IAsyncDisposable
{

    /// <summary>
    /// The height (version number) of the lock store is announced only when it reaches the next multiple of this number. Announcing each height would cause
    /// gossip for every operation. Other nodes need the height only to replace a lock store that has lost its majority for good.
    /// </summary>
    private const long HeightStep = 1 << 20;

    /// <summary>The pause between two searches for the register.</summary>
    private static readonly TimeSpan SearchPause = TimeSpan.FromSeconds(5);

    /// <summary>The pause between two attempts to create the register.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly INodeContext _node;
    private readonly TableOptions _options;
    private readonly RegisterSettings _settings;
    private readonly Scheduler _scheduler;
    private readonly NodeTable _table;
    private readonly SeededRandom _random;
    private readonly CoordinationFormat _format;
    private readonly SemaphoreSlim _openLock = new(1, 1);
    private readonly StoreGrowth _growth;
    private readonly LockStoreDirectory _directory;
    private Task _search = Task.CompletedTask;
    private Task _rowKeeper = Task.CompletedTask;
    private Task _monitor = Task.CompletedTask;
    private int _isSearching;
    private volatile bool _isOpening;
    private volatile Exception? _openError;
    private CoordinationHost? _host;

    /// <param name="node">The node.</param>
    /// <param name="options">The options of the table, which has those of the lock store too.</param>
    /// <param name="settings">The options that all registers share.</param>
    /// <param name="table">The table, whose hidden row identifies the register and its first voters.</param>
    /// <param name="random">The random source for identities. No other part of the node uses it.</param>
    public NodeCoordination(INodeContext node, TableOptions options, RegisterSettings settings, NodeTable table, SeededRandom random)
    {
        (_node, _options, _settings, _table, _random, _scheduler) = (node, options, settings, table, random, Scheduler.For(node.TimeProvider));
        _format = new CoordinationFormat(options.LeaseTime);
        Monitor = new UsageMonitor(node, () => Host?.Agreement);
        _growth = new StoreGrowth(node, Monitor);
        _directory = new LockStoreDirectory(node, settings, table.Agreement.Setup.Acceptor.Store, _format, random);
    }

    public static RegisterRole Role { get; } = new(
        "lock store",
        "locks",
        static state => ((CoordinationState)state).Bytes,
        new RegisterFacts("coordination", "coordination.version", HeightStep, NodeTable.Role.Facts.Notice),
        MessageKind.CoordinationRequest,
        static (message, mayHaveHappened) => new CoordinationUnavailableException(message, mayHaveHappened),
        static message => new CoordinationUnavailableException(
            $"{message} Stop this node, remove its data directory, and start it again. {DataLoss.OfDirectory}.", mayHaveHappened: false),
        new RegisterExport(".backup", static (state, path, now) => LockStoreDirectory.ExportAsync((CoordinationState)state, path, now)));

    public PacketKind? Packets => PacketKind.Agreement;

    public bool IsBusy => Host?.Agreement.IsBusy == true;

    /// <summary>The host that runs the register on this node. Null until the node has opened the register.</summary>
    public CoordinationHost? Host => Volatile.Read(ref _host);

    public UsageMonitor Monitor { get; }

    public bool IsHeldSmall => Monitor.Latest is not { IsLarge: true } && Monitor.FindOutdated(Host?.Agreement.Voters).Count > 0;

    /// <summary>Whether this node has opened the register, has a store of it from before a restart, or knows its voters from gossip.</summary>
    public bool IsKnown => Host is not null || _directory.Exists || FindAnnouncedOrigin() is not null;

    private bool IsStopping => _node.State is GossipNodeState.Stopping or GossipNodeState.Stopped || _node.Stopped.IsCancellationRequested;

    /// <summary>Opens the register if the node took part in it before a restart, or is going to.</summary>
    public void Start()
    {
        _isOpening = _directory.Exists || (_table.Agreement.Setup.OffersVote && FindAnnouncedOrigin() is not null);
        if (_isOpening)
        {
            StartSearch();
        }
    }

    public void OnViewChanged(ClusterView view)
    {
        if (Host is { } host)
        {
            host.Agreement.OnViewChanged(view);
            if (!_node.SpreadsFacts && IsUnknownToMembers(view) && Interlocked.Exchange(ref _isSearching, 1) == 0)
            {
                _search = _scheduler.Start(() => ReviveAsync(host));
            }
        }
        else if (view.Members.Any(static member => member.SystemFacts.ContainsKey(Role.Facts.Notice)))
        {
            StartSearch();
        }
    }

    /// <summary>
    /// Handles a packet of the register. If this node has not opened the register yet, the packet proves that the register exists, so the node starts
    /// looking for it.
    /// </summary>
    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (Host is { } host)
        {
            host.Agreement.OnPacket(header, packet, connection);
        }
        else if (AgreementPacket.KindOf(packet) >= Role.FirstMessageKind)
        {
            StartSearch();
        }
    }

    public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => Host?.Agreement.OnUndeliverable(to, packet);

    public void OnLinkEvent(LinkEvent linkEvent) => Host?.Agreement.OnLinkEvent(linkEvent);

    public void OnConnectionReplaced(NodeInstance peer, NodeEndpoint endpoint) => Host?.Agreement.OnConnectionReplaced(peer, endpoint);

    public Task LeaveAsync(CancellationToken deadline) => Host?.Agreement.LeaveAsync(deadline) ?? Task.CompletedTask;

    public void Rejoin()
    {
        Host?.Agreement.Rejoin();
        Host?.Locks.Reopen();
    }

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockTerms terms, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var hasMadeRoom = false;
        while (true)
        {
            try
            {
                var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
                return await host.Locks.AcquireAsync(name, terms, timeout, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationLimitException full) when (!hasMadeRoom)
            {
                hasMadeRoom = true;
                await _growth.MakeRoomAsync(Host!, full, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationUnavailableException) when (timeout == Timeout.InfiniteTimeSpan && Host is null)
            {
                await _scheduler.DelayAsync(RetryPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public ValueTask<ReadAnswer> ReadAsync(ReadQuestion question, CancellationToken cancellationToken) =>
        Host is { } host ? host.Reads.ReadAsync(question, cancellationToken) : OpenAndReadAsync(question, cancellationToken);

    public async ValueTask<CoordinationResult> WriteAsync(WriteStore write, CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        if (write.FindLargeValue() is { } large)
        {
            await _growth.AdmitAsync(host, large, cancellationToken).ConfigureAwait(false);
        }

        var result = await host.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        if (result is { Outcome: CoordinationOutcome.Full, Share: null })
        {
            await _growth.MakeRoomAsync(host, write, cancellationToken).ConfigureAwait(false);
            result = await host.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        }

        return result;
    }

    public async IAsyncEnumerable<ReadAnswer> WatchAsync(Func<ReadQuestion> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var answer in host.WatchAsync(ask, cancellationToken).ConfigureAwait(false))
        {
            yield return answer;
        }
    }

    public async Task EnlargeAsync(Func<string, CoordinationLimitException> createError, CancellationToken cancellationToken) =>
        await _growth.EnlargeAsync(await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false), createError, cancellationToken).ConfigureAwait(false);

    public async ValueTask<bool> TryRaiseVersionAsync(long above, CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        return (await host.WriteAsync(new RaiseVersion(above), cancellationToken).ConfigureAwait(false)).Outcome == CoordinationOutcome.Done;
    }

    /// <summary>Gets the status without opening the register. Returns null if it does not exist, or is so new that this node is about to open it.</summary>
    public async Task<TableStatus?> GetStatusAsync(CancellationToken cancellationToken)
    {
        var isOpening = _isOpening || _openError is not null; // first, because the host is set before these are cleared
        if (Host is not { } host)
        {
            return isOpening ? DescribeOpening()
                : !_table.Agreement.Setup.OffersVote && AnnouncedStatus.Read(Role, _node.View, _table.Agreement.Voters) is { } announced
                ? announced with { StoreUsage = Monitor.Usage }
                : null;
        }

        await Monitor.RefreshAsync(host.Agreement, cancellationToken).ConfigureAwait(false);
        return await host.Agreement.GetStatusAsync(cancellationToken).ConfigureAwait(false) with { StoreUsage = Monitor.Usage };
    }

    /// <summary>Gets the register's host on this node. Returns null if the register does not exist.</summary>
    public ValueTask<CoordinationHost?> FindHostAsync(CancellationToken cancellationToken) => GetHostAsync(createIfMissing: false, cancellationToken);

    /// <summary>
    /// Like <see cref="FindHostAsync"/>, but also finds a register whose row is missing in a recovered table, and whose voters are all dead.
    /// </summary>
    /// <exception cref="TableRecoveryException">A member has the register, but this node cannot learn its voters.</exception>
    public async Task<CoordinationHost?> FindHostToRecoverAsync(CancellationToken cancellationToken)
    {
        if (await FindHostAsync(cancellationToken).ConfigureAwait(false) is { } host)
        {
            return host;
        }

        var peers = new PeerDirectory(Role.Facts).Read(_node.View);
        if (peers.Where(static peer => peer is { IsPresent: true, Notice.Lineage.IsNone: false }).MaxBy(static peer => peer.Notice!.Lineage.Ordinal)
            is not { Notice.Lineage: var lineage } holder)
        {
            return null;
        }

        var voters = peers.Where(peer => peer.Notice?.Lineage == lineage).Select(static peer => peer.Notice!.Configuration).MaxBy(static last => last?.Epoch)
            ?? throw new TableRecoveryException(
                $"this node cannot learn the voters of the {Role.Name}: call {nameof(GossipNode)}.{nameof(GossipNode.RecoverAsync)} on {holder}");
        return await OpenAsync(createIfMissing: false, new RegisterOrigin(lineage, voters), cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _search.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _openLock.WaitAsync().ConfigureAwait(false); // waits for a running OpenAsync, which is cancelled when the node stops
        if (Host is { } host)
        {
            await _rowKeeper.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _monitor.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await host.DisposeAsync().ConfigureAwait(false);
        }
    }

    private TableStatus DescribeOpening()
    {
        var status = AnnouncedStatus.Read(Role, _node.View, _table.Agreement.Voters)
            ?? new TableStatus { Incarnation = Guid.Empty, Epoch = 0, KnownVersion = null, Diagnosis = "" };
        return status with
        {
            IsPreparing = true,
            IsWaitingForNodes = _openError is TableUnavailableException,
            Diagnosis = _openError is { } error ? $"This node cannot open the {Role.Name}. {error.Message}" : $"This node is still opening the {Role.Name}.",
        };
    }

    private async ValueTask<ReadAnswer> OpenAndReadAsync(ReadQuestion question, CancellationToken cancellationToken) =>
        await GetHostAsync(createIfMissing: false, cancellationToken).ConfigureAwait(false) is { } host
            ? await host.Reads.ReadAsync(question, cancellationToken).ConfigureAwait(false)
            : question.Answer(CoordinationState.Empty, Guid.Empty); // a read, such as a dashboard's, does not create the register

    /// <summary>Gets the register's host on this node, and creates the register if it does not exist.</summary>
    private async ValueTask<CoordinationHost> GetOrCreateHostAsync(CancellationToken cancellationToken) =>
        (await GetHostAsync(createIfMissing: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Gets the register's host on this node. Returns null if the register does not exist and <paramref name="createIfMissing"/> is false.</summary>
    private async ValueTask<CoordinationHost?> GetHostAsync(bool createIfMissing, CancellationToken cancellationToken)
    {
        if (Host is { } host)
        {
            return host;
        }

        try
        {
            return await OpenAsync(createIfMissing, lastKnown: null, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_node.Stopped.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new GossipStateException($"A call to the {Role.Name}", GossipNodeState.Stopped);
        }
        catch (TableUnavailableException e)
        {
            throw new CoordinationUnavailableException(
                $"The lock store was not available, because this node needs the table to find the lock store's voters. {e.Message}", mayHaveHappened: false);
        }
    }

    /// <summary>
    /// Looks for the register in the background. Only nodes that may vote or have a copy do so. Other nodes need it only for their own calls.
    /// </summary>
    private void StartSearch()
    {
        if ((_table.Agreement.Setup.OffersVote || _isOpening) && Interlocked.Exchange(ref _isSearching, 1) == 0)
        {
            _search = _scheduler.Start(SearchAsync);
        }
    }

    private async Task SearchAsync()
    {
        do
        {
            try
            {
                await OpenAsync(createIfMissing: false, lastKnown: null, _node.Stopped).ConfigureAwait(false);
                (_isOpening, _openError) = (false, null);
            }
            catch (Exception e) when (!IsStopping)
            {
                if (e.Message != _openError?.Message)
                {
                    AgreementLog.CoordinationNotOpened(_node.Logger, e);
                }

                _openError = e;
            }

            await _scheduler.DelayAsync(SearchPause, _node.Stopped).ConfigureAwait(false);
        }
        while (Host is null && (_isOpening || _openError is not null || FindAnnouncedOrigin() is not null));

        Volatile.Write(ref _isSearching, 0);
    }

    private static bool IsUnknownToMembers(ClusterView view) =>
        view.Members.Where(static member => member is { IsLocal: false, IsPresent: true }).ToList() is { Count: > 0 } members
        && !members.Exists(static member => member.SystemFacts.ContainsKey(Role.Facts.Notice));

    /// <summary>
    /// Creates the register anew for a client that has outlived it, which happens when all members restart without data. Members do not create the register
    /// until they use it themselves. The client switches to the new register once its voters announce it.
    /// </summary>
    private async Task ReviveAsync(CoordinationHost host)
    {
        do
        {
            try
            {
                var origin = await FindOriginAsync(createIfMissing: true, _node.Stopped).ConfigureAwait(false);
                foreach (var voter in origin!.Configuration.Acceptors.Select(voter => _node.View.Find(voter.Node)).OfType<ClusterMember>())
                {
                    host.Agreement.Router.SendEvent(voter.Instance, default(CoordinationEvent).Encode()); // any packet makes a member open the register
                }
            }
            catch (GossipException e) when (!IsStopping)
            {
                AgreementLog.CoordinationNotOpened(_node.Logger, e);
            }

            await _scheduler.DelayAsync(RetryPause, _node.Stopped).ConfigureAwait(false);
        }
        while (IsUnknownToMembers(_node.View));

        Volatile.Write(ref _isSearching, 0);
    }

    private async Task<CoordinationHost?> OpenAsync(bool createIfMissing, RegisterOrigin? lastKnown, CancellationToken cancellationToken)
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _node.Stopped);
        await Strand.EnterAsync(_openLock, Strand.OfCall, linkedCts.Token).ConfigureAwait(false);
        try
        {
            if (Host is { } opened)
            {
                return opened;
            }

            var origin = FindAnnouncedOrigin() ?? lastKnown;
            var store = origin is null && _directory.Exists ? await _directory.OpenAsync(linkedCts.Token).ConfigureAwait(false) : null;
            if (store is { Recovered: not { KnowsRegister: true } })
            {
                await store.DisposeAsync().ConfigureAwait(false);
                store = null; // the previous process ended before it joined the register, or the store was damaged
            }

            if (store is null)
            {
                origin ??= await FindOriginAsync(createIfMissing, linkedCts.Token).ConfigureAwait(false);
                if (origin is null)
                {
                    return null;
                }

                store = await _directory.OpenAsync(linkedCts.Token).ConfigureAwait(false);
            }

            var tableSetup = _table.Agreement.Setup;
            var setup = _settings.CreateSetup(_node, store, _format, tableSetup.Bootstrap, _random.NextUInt64()) with
            {
                Cluster = tableSetup.Cluster + "\0coordination",
                Name = Role.Name,
                Origin = origin,
                PreferredVoters = () => _table.Agreement.Voters,
            };
            var host = new CoordinationHost(_node, setup, store, _options, _settings.Metrics);
            Volatile.Write(ref _host, host);
            host.Agreement.OnViewChanged(_node.View); // a change since the host read the view has found no host to tell
            _rowKeeper = Task.Run(() => CoordinationRowKeeper.RunAsync(host.Agreement, _table.Client, _node), CancellationToken.None);
            _monitor = tableSetup.OffersVote ? _scheduler.Start(() => Monitor.RunAsync(host.Agreement)) : _monitor;
            return host;
        }
        finally
        {
            _openLock.Release();
        }
    }

    /// <summary>Gets the register that members announce by gossip, if any. Its voters may have changed since the hidden table row was written.</summary>
    private RegisterOrigin? FindAnnouncedOrigin() => new PeerDirectory(Role.Facts).Read(_node.View)
        .Where(static peer => peer is { IsPresent: true, Notice: { Configuration: not null, Lineage.IsNone: false } })
        .Select(static peer => new RegisterOrigin(peer.Notice!.Lineage, peer.Notice.Configuration!))
        .MaxBy(static origin => (origin.Lineage.Ordinal, origin.Configuration.Epoch));

    /// <summary>
    /// Reads the hidden table row that identifies the register. If the row is missing and <paramref name="createIfMissing"/> is true, creates it.
    /// </summary>
    private async Task<RegisterOrigin?> FindOriginAsync(bool createIfMissing, CancellationToken cancellationToken)
    {
        var row = await _table.Client.ReadHiddenRowAsync(cancellationToken).ConfigureAwait(false);
        if (row is null && FindAnnouncedOrigin() is { } announced)
        {
            return announced; // the register exists, but a node of version 0.1 has just cleared the table, and with it the row
        }

        if (row is null && createIfMissing)
        {
            var voters = await _table.Agreement.Pump.InvokeAsync(ChooseVoters, cancellationToken).ConfigureAwait(false)
                ?? throw new CoordinationUnavailableException(
                    "No member that votes supports the lock store. Update the members to this version of the library, or start one with TableOptions.Votes.",
                    mayHaveHappened: false);
            row = await _table.Client.GetOrAddHiddenRowAsync(CoordinationRow.Write(RegisterOrigin.Create(_random.NextGuid(), voters)), cancellationToken)
                .ConfigureAwait(false);
        }

        return row is not { } found ? null : CoordinationRow.Read(found.Span) ?? throw new CoordinationUnavailableException(
            "This node cannot read the lock store, which a newer version of this library created. Update this node.", mayHaveHappened: false);
    }

    /// <summary>
    /// Chooses the first voters: those of the table. If one of them is known to lack support for the register, or too few of them serve, the choice is among
    /// the members that support it.
    /// </summary>
    private ImmutableArray<AcceptorId>? ChooseVoters(AgreementEngine table, long now)
    {
        var (view, self) = (_node.View, _table.Agreement.Setup);
        if (table.Configuration is { } current && current.Acceptors.All(voter => MaySupport(voter.Node))
            && current.Acceptors.Count(voter => table.DiagnoseVoter(voter, now).State == TableVoterState.Serving) >= current.Majority)
        {
            return current.Acceptors;
        }

        var candidates = table.Peers.Values
            .Where(peer => peer is { IsPresent: true, Notice.OffersVote: true } && MaySupport(peer.Id))
            .Select(static peer =>
                new VoterCandidate(new AcceptorId(peer.Id, peer.Notice!.Store), peer.Notice.Zone, peer.Notice.BootstrapIndex >= 0, peer.Notice.IsDurable))
            .ToList();
        if (self.OffersVote)
        {
            candidates.Add(new VoterCandidate(self.Acceptor, self.Zone, IsBootstrapNode: false, self.IsDurable));
        }

        return VoterPolicy.ChooseFirst(candidates);

        bool MaySupport(NodeId node) =>
            view.Find(node) is not { IsLocal: false } member || member.Features.Contains(FeatureNames.Coordination, StringComparer.Ordinal);
    }
}
