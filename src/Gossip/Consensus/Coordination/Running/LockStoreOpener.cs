using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>Opens the lock store on this node at most once, and closes it when the node stops.</summary>
internal sealed class LockStoreOpener : IAsyncDisposable
{
    private readonly INodeContext _node;
    private readonly TableOptions _options;
    private readonly RegisterSettings _settings;
    private readonly Scheduler _scheduler;
    private readonly NodeTable _table;
    private readonly SeededRandom _random;
    private readonly CoordinationFormat _format;
    private readonly SemaphoreSlim _openLock = new(1, 1);
    private readonly LockStoreDirectory _directory;
    private Task _monitor = Task.CompletedTask;
    private CoordinationHost? _host;
    private ClusterView? _checkedView;
    private bool _hasHadMajority;

    /// <summary>Null unless the node waits for <see cref="StoreRejoinRule.IsConfirmed"/>.</summary>
    private volatile TaskCompletionSource? _confirmation;

    /// <param name="node">The node.</param>
    /// <param name="options">The options of the table, which has those of the lock store too.</param>
    /// <param name="settings">The options that all registers share.</param>
    /// <param name="table">The table, whose hidden row identifies the register and its first voters.</param>
    /// <param name="random">The random source for identities. No other part of the node uses it.</param>
    public LockStoreOpener(INodeContext node, TableOptions options, RegisterSettings settings, NodeTable table, SeededRandom random)
    {
        _node = node;
        _options = options;
        _settings = settings;
        _table = table;
        _random = random;
        _scheduler = Scheduler.For(node.TimeProvider);
        _format = new CoordinationFormat(options.LeaseTime);
        Monitor = new UsageMonitor(node, () => Host?.Register);
        Finder = new LockStoreFinder(node, table, random);
        var storageSettings = settings with { DamagePolicy = DamagePolicy.Replace, TableStorage = table.Agreement.DurableStorage };
        _directory = new LockStoreDirectory(node, storageSettings, table.Agreement.Setup.Acceptor.ReplicaId, _format, random);
        table.Agreement.Conceded = () => Host?.Register.Pump.Post(static (engine, now) => engine.Abandon(now));
    }

    /// <summary>The host that runs the register on this node. Null until the node has opened the register.</summary>
    public CoordinationHost? Host => Volatile.Read(ref _host);

    /// <summary>The <see cref="Host"/>, once it may take calls.</summary>
    public CoordinationHost? UsableHost => Host is { } host && _confirmation is null ? host : null;

    /// <summary>Called when the lock store first has a majority. It can take writes from then on, even if the table cannot.</summary>
    public Action? MajorityFound { get; init; }

    public UsageMonitor Monitor { get; }

    public LockStoreFinder Finder { get; }

    /// <summary>Whether this node's data directory has the acceptor's files for the register.</summary>
    public bool HasDirectory => _directory.Exists;

    /// <summary>Whether this node has opened the register, has its files from before a restart, or knows its voters from gossip.</summary>
    public bool IsKnown => Host is not null || _directory.Exists || Finder.FindAnnouncedOrigin() is not null;

    /// <summary>Opens the register, unless it is open. Returns null if it does not exist and <paramref name="createIfMissing"/> is false.</summary>
    public async Task<CoordinationHost?> OpenAsync(bool createIfMissing, RegisterOrigin? lastKnown, CancellationToken cancellationToken)
    {
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _node.Stopped);
        await Strand.EnterAsync(_openLock, Strand.OfCall, linkedCts.Token).ConfigureAwait(false);
        try
        {
            if (Host is { } opened)
            {
                return opened;
            }

            // The table decides with its first view whether it gives way.
            var hasTableGivenWay = _directory.Exists
                && await _table.Agreement.Pump.InvokeAsync(static (engine, _) => engine.Concessions > 0, linkedCts.Token).ConfigureAwait(false);
            var origin = Finder.FindAnnouncedOrigin() ?? lastKnown;
            var storage = origin is null && _directory.Exists ? await _directory.OpenAsync(linkedCts.Token).ConfigureAwait(false) : null;
            if (storage is { Recovered: not { KnowsRegister: true } })
            {
                await storage.DisposeAsync().ConfigureAwait(false);
                storage = null; // the previous process ended before it joined the register, or the files were damaged
            }

            if (storage is null)
            {
                origin ??= await Finder.FindOriginAsync(createIfMissing, linkedCts.Token).ConfigureAwait(false);
                if (origin is null)
                {
                    return null;
                }

                storage = await _directory.OpenAsync(linkedCts.Token).ConfigureAwait(false);
            }

            _confirmation = hasTableGivenWay ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            return StartHost(storage, origin, isAbandoned: hasTableGivenWay);
        }
        finally
        {
            _openLock.Release();
        }
    }

    /// <summary>Waits until the open store may take calls.</summary>
    /// <exception cref="CoordinationUnavailableException">That takes longer than a call may.</exception>
    public async Task WaitUntilUsableAsync(CancellationToken cancellationToken)
    {
        try
        {
            await (_confirmation?.Task.WaitAsync(_options.OperationTimeout, _node.TimeProvider, cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new CoordinationUnavailableException(
                "The cluster was recovered without this node, whose store may therefore be outdated. It waits for most of the table's voters. "
                    + "Start them, and see their health checks.",
                mayHaveHappened: false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _openLock.WaitAsync().ConfigureAwait(false); // waits for a running OpenAsync, which is cancelled when the node stops
        if (Host is { } host)
        {
            await _monitor.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await host.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void ReportFirstMajority(PaxosEngine engine)
    {
        if (!_hasHadMajority && engine.IsQuorate)
        {
            _hasHadMajority = true;
            MajorityFound?.Invoke();
        }
    }

    private void CheckConfirmation(PaxosEngine engine)
    {
        if (_confirmation is { } waiting && StoreRejoinRule.IsConfirmed(engine.HistoryId, _table.Agreement.Voters!, _node.Self.Id, engine.Peers))
        {
            _confirmation = null;
            waiting.SetResult();
        }
    }

    /// <summary>A node that may vote needs no such check, because it keeps the store known, so that only a successor can replace it.</summary>
    private void EndForgottenLocks(PaxosEngine engine, ClusterView view, CoordinationHost host)
    {
        if (_settings.OffersVote || ReferenceEquals(view, _checkedView))
        {
            return;
        }

        _checkedView = view;
        if (engine.Configuration is { } voters && StoreLossDetector.IsShown(engine.HistoryId, voters, engine.Peers))
        {
            host.Locks.GiveUpLocks();
        }
    }

    private CoordinationHost StartHost(IAcceptorStorage storage, RegisterOrigin? origin, bool isAbandoned)
    {
        var tableSetup = _table.Agreement.Setup;
        var setup = _settings.CreateSetup(_node, storage, _format, tableSetup.Bootstrap, _random.NextUInt64()) with
        {
            Cluster = tableSetup.Cluster + "\0coordination",
            Name = NodeCoordination.Role.Name,
            Origin = origin,
            PreferredVoters = () => _table.Agreement.Voters,
        };
        var host = new CoordinationHost(_node, setup, storage, _options, _settings.Metrics);
        host.Register.BatchHandled = (engine, view) =>
        {
            ReportFirstMajority(engine);
            CheckConfirmation(engine);
            EndForgottenLocks(engine, view, host);
        };
        Volatile.Write(ref _host, host);
        host.Register.OnViewChanged(_node.View); // a view change between the host's creation and the line above was not forwarded
        if (isAbandoned)
        {
            host.Register.Pump.Post(static (engine, now) => engine.Abandon(now));
        }

        if (tableSetup.OffersVote)
        {
            _monitor = _scheduler.Start(() => Monitor.RunAsync(host.Register));
        }

        return host;
    }
}
