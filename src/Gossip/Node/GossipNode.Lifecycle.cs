using System.ComponentModel;
using System.Runtime.CompilerServices;
using Gossip.Agreement;
using Gossip.Coordination;
using Gossip.Discovery;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Tables;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <content>Start, join, leave and stop.</content>
public sealed partial class GossipNode
{
    /// <summary>
    /// The fraction of the stop timeout that is spent on draining handlers and reliable messages. The rest is reserved for leaving the cluster.
    /// </summary>
    private const double DrainShare = 0.8;

    /// <summary>The fraction of the stop timeout that work with a lock has for ending. It includes <see cref="DrainShare"/>.</summary>
    private const double LockShare = 0.9;

    /// <summary>The fraction of the stop timeout in which the node's clients move their subscriptions. It is part of <see cref="DrainShare"/>.</summary>
    private const double ClientShare = 0.3;

    /// <summary>Null unless this is a member with <see cref="TableOptions.MinVoters"/>.</summary>
    internal JointStop? JointStop { get; }

    /// <summary>
    /// Creates a node without starting it, so that handlers can be added before the first message arrives. To start it, call
    /// <see cref="StartAsync(CancellationToken)"/>.
    /// </summary>
    /// <param name="options">The options. Default: the development defaults (see <see cref="GossipOptions"/>).</param>
    /// <param name="loggerFactory">The logger factory. Default: null, which disables logging.</param>
    /// <param name="timeProvider">The clock. Default: the system clock.</param>
    /// <returns>The node.</returns>
    /// <exception cref="GossipOptionsException">An option is not valid.</exception>
    public static GossipNode Create(GossipOptions? options = null, ILoggerFactory? loggerFactory = null, TimeProvider? timeProvider = null) =>
        new(options ?? new GossipOptions(), loggerFactory, timeProvider);

    /// <summary>Creates and starts a node.</summary>
    /// <param name="options">The options. Default: the development defaults (see <see cref="GossipOptions"/>).</param>
    /// <param name="loggerFactory">The logger factory. Default: null, which disables logging.</param>
    /// <param name="timeProvider">The clock. Default: the system clock.</param>
    /// <param name="cancellationToken">Cancels the start and closes everything that was already opened.</param>
    /// <returns>
    /// A task that returns the node once it has joined through a seed, or has tried every seed without success. After a successful join, the node knows the
    /// members that its seed knows, and those members know the node. Clusters of more than 32 members are an exception: some members learn of the node only a
    /// moment after the task completes.
    /// </returns>
    /// <exception cref="GossipOptionsException">An option is not valid, or the tags and metadata in the options exceed a limit.</exception>
    /// <exception cref="GossipBindException">The port is in use, or the address does not belong to this machine.</exception>
    /// <exception cref="GossipAddressException">No address to advertise was found.</exception>
    /// <exception cref="SeedUnresolvableException">
    /// None of the seeds' host names can be resolved (see <see cref="GossipOptions.SeedsMustResolve"/>).
    /// </exception>
    /// <exception cref="TableStoreException">The data directory of the table cannot be used (see <see cref="TableOptions.DataDirectory"/>).</exception>
    /// <exception cref="GossipJoinException">The node may vote, and another running process has its identity.</exception>
    public static async Task<GossipNode> StartAsync(
        GossipOptions? options = null,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        CancellationToken cancellationToken = default)
    {
        var node = Create(options, loggerFactory, timeProvider);
        try
        {
            await node.StartAsync(cancellationToken).ConfigureAwait(false);
            return node;
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Joins a cluster through the given addresses. It can be called at any time after the start. If the node has left its cluster, it rejoins with a new
    /// generation. The addresses are added to the seeds, so the node keeps retrying them.
    /// </summary>
    /// <param name="addresses">
    /// The addresses of other nodes, in any format of <see cref="GossipAddress"/>. If a name resolves to several endpoints, they are tried in quick
    /// succession until one accepts the node.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The result for each address. A failed join is reported in its result, not as an exception.</returns>
    /// <exception cref="GossipAddressException">An address is malformed. No address was tried.</exception>
    /// <exception cref="GossipStateException">
    /// The node's state is neither <see cref="GossipNodeState.Running"/> nor <see cref="GossipNodeState.Left"/>.
    /// </exception>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(IEnumerable<string> addresses, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(addresses);
        string[] list = [.. addresses];
        foreach (var address in list)
        {
            _ = GossipAddress.Parse(address);
        }

        var runtime = await BeginJoinAsync(cancellationToken).ConfigureAwait(false);
        return await runtime.Entry.JoinAsync(list, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Leaves the cluster without stopping the node. The other members see the node as left rather than dead. Call <see cref="JoinAsync"/> to join again.
    /// </summary>
    /// <remarks>Leaders' work and locks end first, as in <see cref="StopAsync"/>.</remarks>
    /// <param name="cancellationToken">Cancels the wait for the other members. The node leaves regardless.</param>
    /// <returns>A task that completes when the other members have been informed.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        // The token cancels only the wait for other members. Waiting for this lock needs no token: a start or a shutdown that holds it ends by itself.
        await _lifecycleLock.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            var runtime = _context.GetRunningRuntime(nameof(LeaveAsync));
            _context.SetState(GossipNodeState.Left);
            using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
            using var stopTimeout = new CancellationTokenSource(_options.StopTimeout, Time);
            using var handover = CancellationTokenSource.CreateLinkedTokenSource(wait.Token, stopTimeout.Token);
            await Topics.Handover.RunAsync(_options.StopTimeout * ClientShare, handover.Token).ConfigureAwait(false);
            await Task.WhenAll(EndLockWorkAsync(Task.CompletedTask, handover.Token), HandOverAsync(runtime, handover.Token)).ConfigureAwait(false);
            await CloseLeaseAsync(handover.Token).ConfigureAwait(false);
            await runtime.LeaveAsync(wait.Token).ConfigureAwait(false);
        }
        finally
        {
            _lifecycleLock.Release();
            await Strand.LeaveAsync();
        }
    }

    /// <summary>
    /// Stops the node within <see cref="GossipOptions.StopTimeout"/>. The node stops accepting work, drains handlers, streams and reliable messages, leaves
    /// the cluster, and closes its connections. Unfinished work is reported as timed out or aborted.
    /// </summary>
    /// <remarks>
    /// The node cancels its leaders' work and the tokens of its locks, and waits until they are released. A lock that is still in use at the time limit is left
    /// to expire. A second call waits for the first. If one of this node's handlers calls this method, the shutdown does not wait for that handler.
    /// </remarks>
    /// <param name="cancellationToken">Cuts the shutdown short, as if its time limit had passed.</param>
    /// <returns>A task that completes when everything is closed.</returns>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        Messages.Service.ExcludeCurrentHandlerFromDrain();
        Streams.Handlers.ExcludeCaller();

        // Cancels any start, join or leave that is in progress.
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _lifecycleLock.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (State is GossipNodeState.Stopped || RuntimeOrNull is not { } runtime)
            {
                _context.SetState(GossipNodeState.Stopped);
                return;
            }

            var hasLeft = State == GossipNodeState.Left;
            _context.SetState(GossipNodeState.Stopping);
            await DrainAndLeaveAsync(runtime, hasLeft, cancellationToken).ConfigureAwait(false);
            await runtime.DisposeAsync().ConfigureAwait(false);
            _context.SetState(GossipNodeState.Stopped);
            GossipLog.Stopped(Logger);
        }
        finally
        {
            _lifecycleLock.Release();
            await Strand.LeaveAsync();
        }
    }

    /// <summary>Stops the node. See <see cref="StopAsync"/>.</summary>
    /// <returns>A task that completes when everything is closed.</returns>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>
    /// Stops the node and blocks until it has stopped, for service containers that dispose synchronously. Prefer <see cref="DisposeAsync"/>, which does not
    /// block.
    /// </summary>
    public void Dispose() => Task.Run(() => StopAsync()).GetAwaiter().GetResult();

    /// <summary>
    /// Starts a node that was created by <see cref="Create"/>. A node can be started only once, but a start can be retried if it failed before the node
    /// opened its port.
    /// </summary>
    /// <param name="cancellationToken">Cancels the start and closes everything that was already opened.</param>
    /// <returns>A task that completes when the node has joined through a seed, or has tried every seed without success.</returns>
    /// <exception cref="GossipBindException">The port is in use, or the address does not belong to this machine.</exception>
    /// <exception cref="GossipAddressException">No address to advertise was found.</exception>
    /// <exception cref="SeedUnresolvableException">
    /// None of the seeds' host names can be resolved (see <see cref="GossipOptions.SeedsMustResolve"/>).
    /// </exception>
    /// <exception cref="TableStoreException">The data directory of the table cannot be used (see <see cref="TableOptions.DataDirectory"/>).</exception>
    /// <exception cref="GossipJoinException">The node may vote, and another running process has its identity.</exception>
    /// <exception cref="GossipOptionsException">A file named in <see cref="GossipOptions.Tls"/> has become invalid since the node was created.</exception>
    /// <exception cref="GossipStateException">The node was already started.</exception>
    [OverloadResolutionPriority(-1)] // keeps GossipNode.StartAsync() a static call, as in version 0.1, even if the caller has a property named GossipNode
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await _lifecycleLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (State != GossipNodeState.Created)
            {
                throw new GossipStateException(nameof(StartAsync), State);
            }

            _context.SetState(GossipNodeState.Starting);
            _context.Hooks.Publish(new NodeConfigured(_options));
            try
            {
                using var start = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
                await OpenAndJoinAsync(start.Token).ConfigureAwait(false);
                _context.SetState(GossipNodeState.Running);
            }
            catch
            {
                if (RuntimeOrNull is { } runtime)
                {
                    await runtime.DisposeAsync().ConfigureAwait(false);
                }
                else if (!_stopping.IsCancellationRequested)
                {
                    _context.SetState(GossipNodeState.Created); // nothing was opened, so the next attempt may succeed
                    throw;
                }

                _context.SetState(GossipNodeState.Stopped);
                throw;
            }
        }
        finally
        {
            _lifecycleLock.Release();
            await Strand.LeaveAsync();
        }
    }

    /// <summary>Starts the node of a host that has not done so yet, or waits for the start that has begun. It has no effect on any other node.</summary>
    /// <param name="cancellationToken">Cancels the wait, but not the start.</param>
    /// <returns>A task that completes when the start has ended.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)] // for libraries that an application may call before it runs its host
    public Task EnsureStartedAsync(CancellationToken cancellationToken = default) =>
        State is GossipNodeState.Created or GossipNodeState.Starting && StartOnDemand is { } start ? start(cancellationToken) : Task.CompletedTask;

    // Not marked [Obsolete]: most programs written for version 0.1 call it, and the warning would break builds that treat warnings as errors.
    /// <summary>Starts the node; see <see cref="StartAsync(CancellationToken)"/>.</summary>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>A task that completes when the node has started.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task OpenAsync(CancellationToken cancellationToken = default) => StartAsync(cancellationToken);

    private static Task HandOverAsync(NodeRuntime runtime, CancellationToken deadline) =>
        Task.WhenAll(runtime.Services.Select(service => service.LeaveAsync(deadline)));

    private async Task HandOverInTurnAsync(NodeRuntime runtime, CancellationToken deadline)
    {
        if (!NodeSetup.StopsInOrder(_options) || await StopOrder.WaitForTurnAsync(_context, _options.StopTimeout, deadline).ConfigureAwait(false))
        {
            await HandOverAsync(runtime, deadline).ConfigureAwait(false);
        }
    }

    private void StopInBackground() => _ = Task.Run(() => StopAsync());

    /// <summary>Opens the sockets and the registers' storage, plugs the features into the runtime, and tries the seeds once.</summary>
    private async Task OpenAndJoinAsync(CancellationToken cancellationToken)
    {
        using var directory = await NodeDirectory.ChooseAsync(_options, Time, cancellationToken).ConfigureAwait(false);
        var tlsLinks = _options.Tls is { } tls ? new TlsLinks(tls, Logger) : null;
        var seedResolver = SeedLookup.CreateResolver(_options.DnsServers, Time, SeededRandom.Mix(RandomSeed));
        var plan = await AddressPlan.OpenAsync(_options, seedResolver, Gate, tlsLinks, Time, cancellationToken).ConfigureAwait(false);
        var random = new SeededRandom(RandomSeed);
        var runtime = NodeSetup.CreateRuntime(_options, directory?.Own, plan, Keys, random, _context, StopInBackground);
        runtime.OtherNamesSeen = OtherNamesSeen;
        runtime.Add(Messages.Service, Topics, Streams.Service, new LifelineService(_context, Messages.Service.Silos, Messages.HostLink.OnDeathNotice));
        _context.Attach(runtime);
        TablePresence? presence = null;
        if (_options.Table is { } table)
        {
            var portCheck = _options.Machine?.PortCheck ?? VacantAddressFinder.ConnectAsync;
            var list = runtime.AllNodes is { } seeds ? new NodeListReader(_context, seeds, portCheck) : null;
            runtime.Add(list is null ? [] : [list]);
            var bootstrap = list is null
                ? NodeSetup.CreateBootstrapPlan(_options, table, plan.Advertised) // throws before the directory is locked
                : NodeSetup.CreateBootstrapPlan(table, list);
            var settings = NodeSetup.CreateRegisterSettings(_options, table, directory, _registerMetrics);
            TableOrNull = await NodeTable.OpenAsync(_context, table, settings, bootstrap, random, cancellationToken).ConfigureAwait(false);
            var opener = new LockStoreOpener(_context, table, settings, TableOrNull, new SeededRandom(random.NextUInt64()))
            {
                MajorityFound = () => runtime.Claim?.OnMajority(),
            };
            var lockStore = new LockStoreService(_context, TableOrNull, opener);
            CoordinationOrNull = new NodeCoordination(_context, opener, lockStore);
            runtime.Add(TableOrNull.Agreement, lockStore);
            if (!_options.Client)
            {
                runtime.Add(presence = new TablePresence(runtime, TableOrNull, settings, Time));
            }

            var place = new NodePlace(_options.Machine?.Name ?? Environment.MachineName, plan.Advertised.ToString());
            if (directory is not null)
            {
                runtime.Add(directory.FinishOpening(
                    _context,
                    TableOrNull,
                    place,
                    takesPart: () => runtime.Claim is { IsHeld: true },
                    knowsLockStore: () => CoordinationOrNull?.Host?.Agreement.Voters is not null));
            }

            if (settings.OffersVote || directory is not null)
            {
                var claim = new DirectoryClaim(directory?.Own, TableOrNull.Agreement);
                runtime.OpenClaim(claim.ReadGrounds(place, hasFixedSeeds: !NodeSetup.AddressMayChange(_options)), claim.Yield);
                runtime.Generations.ConfirmDirectory = ConfirmDirectory;
            }
        }

        await runtime.StartAsync(NodeSetup.GetInitialMetadata(_options, runtime.Identity.Name, directory), cancellationToken).ConfigureAwait(false);
        await (presence?.PublishAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        LogStarted(runtime, plan.Advertised);
        OptionWarnings.Log(_options, plan.Advertised, Logger);
        await runtime.JoinSeedsAsync(_options.SeedsMustResolve && !_options.ObeysNodeList, cancellationToken).ConfigureAwait(false);
    }

    private void LogStarted(NodeRuntime runtime, NodeEndpoint address)
    {
        var (bound, advertised) = _options switch
        {
            { Client: true } => ("no port, because it is a client,", "no address"),
            { WebOnly: true } => ("its web address only", address.ToString()),
            _ => (runtime.Transport.LocalEndpoint.ToString(), address.ToString()),
        };
        GossipLog.Started(Logger, Instance, bound, advertised, _options.ClusterName);
    }

    /// <summary>
    /// Drains running work and leaves the cluster. Leaving has its own timeout, so a hanging handler cannot use up the time that leaving needs.
    /// </summary>
    private async Task DrainAndLeaveAsync(NodeRuntime runtime, bool hasLeft, CancellationToken cancellationToken)
    {
        using var drainTimeout = new CancellationTokenSource(_options.StopTimeout * DrainShare, Time);
        using var drain = CancellationTokenSource.CreateLinkedTokenSource(drainTimeout.Token, cancellationToken);
        using var lockTimeout = new CancellationTokenSource(_options.StopTimeout * LockShare, Time);
        using var lockWork = CancellationTokenSource.CreateLinkedTokenSource(lockTimeout.Token, cancellationToken);
        using var stopTimeout = new CancellationTokenSource(_options.StopTimeout, Time);
        var shouldLeave = !hasLeft && runtime.Failure is null;
        try
        {
            if (shouldLeave)
            {
                await (JointStop?.BeginAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                await Topics.Handover.RunAsync(_options.StopTimeout * ClientShare, drain.Token).ConfigureAwait(false);
                await runtime.AnnounceLeavingAsync().ConfigureAwait(false);
            }

            var handlers = Task.WhenAll(runtime.Services.Select(service => service.DrainAsync(drain.Token)));
            await Task.WhenAll(
                handlers,
                shouldLeave ? EndLockWorkAsync(handlers, lockWork.Token) : Task.CompletedTask,
                shouldLeave ? HandOverInTurnAsync(runtime, drain.Token) : Task.CompletedTask).ConfigureAwait(false);
            if (shouldLeave)
            {
                using var leavingTimeout = new CancellationTokenSource(_options.StopTimeout * (1 - DrainShare), Time);
                using var leaving = CancellationTokenSource.CreateLinkedTokenSource(leavingTimeout.Token, stopTimeout.Token, cancellationToken);
                await CloseLeaseAsync(leaving.Token).ConfigureAwait(false);
                if (JointStop is null)
                {
                    await runtime.LeaveAsync(leaving.Token).ConfigureAwait(false);
                }
                else
                {
                    await LeaveWithOthersAsync(runtime, JointStop, drain.Token, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException)
        {
            GossipLog.StopTimedOut(Logger, _options.StopTimeout);
        }
        catch (GossipStateException)
        {
            // The node's protocol loop (the pump) failed and has already logged the reason.
        }
    }

    private async Task LeaveWithOthersAsync(NodeRuntime runtime, JointStop stop, CancellationToken deadline, CancellationToken cancellationToken)
    {
        await stop.FinishAsync(cancellationToken).ConfigureAwait(false);
        Configuration?[] registers = [TableOrNull?.Agreement.Voters, CoordinationOrNull?.Host?.Agreement.Voters];
        if (registers.Any(voters => voters?.HasVoterOn(Id) == true))
        {
            await stop.WaitForOthersAsync(deadline, cancellationToken).ConfigureAwait(false);
        }

        using var timeout = new CancellationTokenSource(_options.StopTimeout * (1 - DrainShare), Time);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await runtime.LeaveAsync(leaving.Token).ConfigureAwait(false);
    }

    /// <summary>
    /// Ends the work that holds locks. Leaders and handlers come first, because they may need locks in order to finish. They get half of the stop timeout
    /// for that, so that work which watches only a lock's token has time to end too.
    /// </summary>
    private async Task EndLockWorkAsync(Task handlers, CancellationToken cancellationToken)
    {
        await Task.WhenAll(Locks.EndLeadershipsAsync(), handlers).WaitAsync(_options.StopTimeout / 2, Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (CoordinationOrNull?.Host?.Locks.DrainAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private Task CloseLeaseAsync(CancellationToken cancellationToken) => CoordinationOrNull?.Host?.Locks.CloseAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Checks that the node may join. A node that left gets a new generation.</summary>
    private async Task<NodeRuntime> BeginJoinAsync(CancellationToken cancellationToken)
    {
        await _lifecycleLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (State == GossipNodeState.Left)
            {
                if (!ConfirmDirectory())
                {
                    throw new TableStoreException(
                        TableStoreFailure.InUse,
                        $"This node cannot join again: another process has opened its data directory '{_options.Table?.DataDirectory}', or it cannot be read. "
                        + "Stop this process. Start it again only if no other process uses the directory.");
                }

                _context.SetState(GossipNodeState.Running);
                await Runtime.RejoinAsync().ConfigureAwait(false);
            }

            return _context.GetRunningRuntime(nameof(JoinAsync));
        }
        finally
        {
            _lifecycleLock.Release();
            await Strand.LeaveAsync();
        }
    }
}
