using System.ComponentModel;
using System.Runtime.CompilerServices;
using Gossip.Agreement;
using Gossip.Node;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <content>Start, join, leave and stop.</content>
public sealed partial class GossipNode
{
    /// <summary>The part of the shutdown's time for handlers and reliable messages. The rest is for leaving the cluster.</summary>
    private const double DrainShare = 0.8;

    /// <summary>
    /// Creates a node without starting it. So handlers can be added before the first message arrives. Then call
    /// <see cref="StartAsync(CancellationToken)"/>.
    /// </summary>
    /// <param name="options">The options. Default: those for development (see <see cref="GossipOptions"/>).</param>
    /// <param name="loggerFactory">The logger factory. Default: null, without logs.</param>
    /// <param name="timeProvider">The clock. Default: the clock of the system.</param>
    /// <returns>The node.</returns>
    /// <exception cref="GossipOptionsException">An option is not valid.</exception>
    public static GossipNode Create(GossipOptions? options = null, ILoggerFactory? loggerFactory = null, TimeProvider? timeProvider = null) =>
        new(options ?? new GossipOptions(), loggerFactory, timeProvider);

    /// <summary>Creates and starts a node.</summary>
    /// <param name="options">The options. Default: those for development (see <see cref="GossipOptions"/>).</param>
    /// <param name="loggerFactory">The logger factory. Default: null, without logs.</param>
    /// <param name="timeProvider">The clock. Default: the clock of the system.</param>
    /// <param name="cancellationToken">Cancels the start, and closes everything.</param>
    /// <returns>
    /// The node, after it joined through a seed or tried all seeds. After a join, the node knows the members in its seed's view, and they know the
    /// node. In clusters of more than 32 members, some learn of it a moment later.
    /// </returns>
    /// <exception cref="GossipOptionsException">An option is not valid, or the tags and metadata in the options exceed a limit.</exception>
    /// <exception cref="GossipBindException">The port is in use, or the address does not belong to this machine.</exception>
    /// <exception cref="GossipAddressException">No address to advertise was found.</exception>
    /// <exception cref="SeedUnresolvableException">No seed's host name can be resolved (see <see cref="GossipOptions.SeedsMustResolve"/>).</exception>
    /// <exception cref="TableStoreException">The data directory of the table cannot be used (see <see cref="TableOptions.DataDirectory"/>).</exception>
    public static async Task<GossipNode> StartAsync(
        GossipOptions? options = null,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        CancellationToken cancellationToken = default)
    {
        var node = Create(options, loggerFactory, timeProvider);
        await node.StartAsync(cancellationToken).ConfigureAwait(false);
        return node;
    }

    /// <summary>
    /// Joins a cluster through the given addresses, at any time. If the node has left its cluster, it gets a new generation. The node keeps trying the
    /// addresses, like seeds.
    /// </summary>
    /// <param name="addresses">
    /// The addresses of other nodes, in any format of <see cref="GossipAddress"/>. The addresses behind a name are tried in short intervals until one
    /// accepts the node.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The result for each address. A failed join is reported there, not thrown.</returns>
    /// <exception cref="GossipAddressException">An address is malformed. No address was tried.</exception>
    /// <exception cref="GossipStateException">The node is neither running nor left.</exception>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(IEnumerable<string> addresses, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(addresses);
        string[] list = [.. addresses];
        foreach (var address in list)
        {
            _ = GossipAddress.Parse(address);
        }

        var runtime = await BeginJoinAsync(cancellationToken).ConfigureAwait(false);
        runtime.Seeds.Add(list, guessed: false);
        var results = await runtime.Joiner.JoinAsync(list, cancellationToken).ConfigureAwait(false);
        try
        {
            await runtime.BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
            await runtime.IntroducedAsync(results, cancellationToken).ConfigureAwait(false);
        }
        catch (GossipStateException)
        {
            // The node stopped meanwhile. The results of the joins are still returned.
        }

        return results;
    }

    /// <summary>
    /// Leaves the cluster without stopping. The other members see that it left, and did not fail. Call <see cref="JoinAsync"/> to join again.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait for the other members. The node has left anyway.</param>
    /// <returns>A task that completes when the other members know.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        // The token only cancels the wait for other members. This lock only waits for a start or a shutdown, and both end by themselves.
        await _lifecycle.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (_state != GossipNodeState.Running)
            {
                throw new GossipStateException(nameof(LeaveAsync), _state);
            }

            SetState(GossipNodeState.Left);
            using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
            using var patience = new CancellationTokenSource(_options.StopTimeout, _time);
            using var table = CancellationTokenSource.CreateLinkedTokenSource(wait.Token, patience.Token);
            await Runtime.LeaveTableAsync(table.Token).ConfigureAwait(false);
            await Runtime.ReleaseLocksAsync(table.Token).ConfigureAwait(false);
            await Runtime.LeaveAsync(wait.Token).ConfigureAwait(false);
        }
        finally
        {
            _lifecycle.Release();
        }
    }

    /// <summary>
    /// Stops the node within <see cref="GossipOptions.StopTimeout"/>. It accepts no new work, finishes handlers, streams and reliable messages,
    /// leaves the cluster, and closes its connections. Unfinished work is reported as timed out or aborted.
    /// </summary>
    /// <remarks>A second call waits for the first. If a handler of this node calls it, the shutdown does not wait for that handler.</remarks>
    /// <param name="cancellationToken">Cuts the shutdown short, as if its time limit had passed.</param>
    /// <returns>A task that completes when everything is closed.</returns>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        Messages.ExcludeCaller();
        Streams.ExcludeCaller();

        // A start, join or leave that runs at this moment is cancelled.
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _lifecycle.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (_state is GossipNodeState.Stopped || RuntimeOrNull is not { } runtime)
            {
                SetState(GossipNodeState.Stopped);
                Hooks.Complete();
                return;
            }

            var hasLeft = _state == GossipNodeState.Left;
            SetState(GossipNodeState.Stopping);
            await DrainAndLeaveAsync(runtime, hasLeft, cancellationToken).ConfigureAwait(false);
            await runtime.DisposeAsync().ConfigureAwait(false);
            SetState(GossipNodeState.Stopped);
            Hooks.Complete();
            Metrics.Dispose();
            GossipLog.Stopped(_logger);
        }
        finally
        {
            _lifecycle.Release();
        }
    }

    /// <summary>Stops the node. See <see cref="StopAsync"/>.</summary>
    /// <returns>A task that completes when everything is closed.</returns>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>
    /// Stops the node and blocks until it has stopped, for containers that dispose synchronously. <see cref="DisposeAsync"/> blocks no thread.
    /// </summary>
    public void Dispose() => Task.Run(() => StopAsync()).GetAwaiter().GetResult();

    /// <summary>
    /// Starts a node that <see cref="Create"/> created. A node can be started only once. A start that failed before the node opened its port can be repeated.
    /// </summary>
    /// <param name="cancellationToken">Cancels the start, and closes everything.</param>
    /// <returns>A task that completes when the node joined through a seed, or tried all seeds.</returns>
    /// <exception cref="GossipBindException">The port is in use, or the address does not belong to this machine.</exception>
    /// <exception cref="GossipAddressException">No address to advertise was found.</exception>
    /// <exception cref="SeedUnresolvableException">No seed's host name can be resolved (see <see cref="GossipOptions.SeedsMustResolve"/>).</exception>
    /// <exception cref="TableStoreException">The data directory of the table cannot be used (see <see cref="TableOptions.DataDirectory"/>).</exception>
    /// <exception cref="GossipOptionsException">
    /// A file of <see cref="GossipOptions.Tls"/> changed since the node was created, and is not valid.
    /// </exception>
    /// <exception cref="GossipStateException">The node was already started.</exception>
    [OverloadResolutionPriority(-1)] // with a property named GossipNode, GossipNode.StartAsync() is the static method, as in version 0.1
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await _lifecycle.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_state != GossipNodeState.Created)
            {
                throw new GossipStateException(nameof(StartAsync), _state);
            }

            SetState(GossipNodeState.Starting);
            Hooks.Publish(new NodeConfigured(_options));
            try
            {
                using var start = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
                var kept = await SharingViolation.OutlastAsync(() => StoreOwner.Find(_options), _time, start.Token).ConfigureAwait(false);
                var plan = await AddressPlan.OpenAsync(_options, new SeedResolver(), Gate, _options.Tls is { } tls ? new TlsLinks(tls, _logger) : null, _time, start.Token).ConfigureAwait(false);
                var runtime = new NodeRuntime(_options, kept, plan, Messages, Streams, Keys, _time, _logger, RandomSeed, failed: () => _ = Task.Run(() => StopAsync())) { Instruments = Metrics.Registers };
                runtime.Probes.Answered = Metrics.OnProbe;
                Volatile.Write(ref _runtime, runtime);
                _opened.TrySetResult(runtime);
                Hooks.Watch(runtime.Views);
                await runtime.StartAsync(start.Token).ConfigureAwait(false);
                SetState(GossipNodeState.Running);
            }
            catch
            {
                if (RuntimeOrNull is { } runtime)
                {
                    await runtime.DisposeAsync().ConfigureAwait(false);
                }
                else if (!_stopping.IsCancellationRequested)
                {
                    SetState(GossipNodeState.Created); // nothing was opened, so the next attempt may succeed
                    throw;
                }

                SetState(GossipNodeState.Stopped);
                Hooks.Complete();
                Metrics.Dispose();
                throw;
            }
        }
        finally
        {
            _lifecycle.Release();
        }
    }

    // Not [Obsolete]: most programs of version 0.1.0 call it, and the warning would stop builds that treat warnings as errors.
    /// <summary>Starts the node; see <see cref="StartAsync(CancellationToken)"/>.</summary>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <returns>A task that ends with the start.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task OpenAsync(CancellationToken cancellationToken = default) => StartAsync(cancellationToken);

    /// <summary>Drains and leaves. Leaving has its own part of the time, so a handler that does not end cannot use it up.</summary>
    private async Task DrainAndLeaveAsync(NodeRuntime runtime, bool hasLeft, CancellationToken cancellationToken)
    {
        using var drainTimeout = new CancellationTokenSource(_options.StopTimeout * DrainShare, _time);
        using var drain = CancellationTokenSource.CreateLinkedTokenSource(drainTimeout.Token, cancellationToken);
        var takesPart = !hasLeft && runtime.Failure is null;
        try
        {
            if (takesPart)
            {
                await runtime.AnnounceLeavingAsync(CancellationToken.None).ConfigureAwait(false);
            }

            await Task.WhenAll(Messages.DrainAsync(drain.Token), Streams.DrainAsync(drain.Token), takesPart ? runtime.LeaveTableAsync(drain.Token) : Task.CompletedTask).ConfigureAwait(false);
            if (takesPart)
            {
                using var leavingTimeout = new CancellationTokenSource(_options.StopTimeout * (1 - DrainShare), _time);
                using var leaving = CancellationTokenSource.CreateLinkedTokenSource(leavingTimeout.Token, cancellationToken);
                await runtime.ReleaseLocksAsync(leaving.Token).ConfigureAwait(false);
                await runtime.LeaveAsync(leaving.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            GossipLog.StopTimedOut(_logger, _options.StopTimeout);
        }
        catch (GossipStateException)
        {
            // The pump failed and logged the reason.
        }
    }

    /// <summary>Checks that the node may join. A node that left gets a new generation.</summary>
    private async Task<NodeRuntime> BeginJoinAsync(CancellationToken cancellationToken)
    {
        await _lifecycle.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_state == GossipNodeState.Left)
            {
                SetState(GossipNodeState.Running);
                await Runtime.RejoinAsync(CancellationToken.None).ConfigureAwait(false);
            }

            return Active(nameof(JoinAsync));
        }
        finally
        {
            _lifecycle.Release();
        }
    }
}
