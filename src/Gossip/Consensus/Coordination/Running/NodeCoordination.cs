using System.Runtime.CompilerServices;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tables;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Serves the calls to the locks and the key-value store of a running node. Both live in one register, called the lock store. A register is a value that a
/// group of members (its voters) replicates by consensus. A call opens the register on this node, and the first lock, write or watch creates it.
/// </summary>
internal sealed class NodeCoordination(INodeContext node, LockStoreOpener opener, LockStoreService service, bool acceptsLoss) : ICoordination
{
    /// <summary>
    /// The height (version number) of the lock store is announced only when it reaches the next multiple of this number. Announcing each height would cause
    /// gossip for every operation. Other nodes need the height only to replace a lock store that has lost its majority permanently.
    /// </summary>
    private const long HeightStep = 1 << 20;

    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Scheduler _scheduler = Scheduler.For(node.TimeProvider);
    private readonly DurabilityGuard? _durabilityGuard = acceptsLoss ? null : new(node);
    private readonly StoreUpgrader _upgrader = new(node);

    public static RegisterRole Role { get; } = new(
        "store",
        "locks",
        static state => ((CoordinationState)state).Bytes,
        new RegisterGossipKeys("coordination", "coordination.version", HeightStep, NodeTable.Role.Keys.Announcement),
        MessageKind.CoordinationRequest,
        static (message, mayHaveHappened) => new CoordinationUnavailableException(message, mayHaveHappened),
        static message => new CoordinationUnavailableException(message, mayHaveHappened: false),
        new RegisterExport(".backup", static (state, path, now) => LockStoreDirectory.ExportAsync((CoordinationState)state, path, now)))
    {
    };

    /// <inheritdoc cref="LockStoreOpener.Host"/>
    public CoordinationHost? Host => opener.Host;

    public UsageMonitor Monitor => opener.Monitor;

    /// <inheritdoc cref="LockStoreOpener.IsKnown"/>
    public bool IsKnown => opener.IsKnown;

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockSharing terms, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var hasMadeRoom = false;
        while (true)
        {
            try
            {
                var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
                return await host.Locks.AcquireAsync(name, terms, timeout, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationLimitException) when (!hasMadeRoom)
            {
                hasMadeRoom = true;
                await _upgrader.EnlargeAsync(Host!, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationUnavailableException) when (timeout == Timeout.InfiniteTimeSpan && opener.UsableHost is null)
            {
                await _scheduler.DelayAsync(LockStoreService.RetryPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public ValueTask<StoreQueryResult> ReadAsync(StoreQuery question, CancellationToken cancellationToken) =>
        opener.UsableHost is { } host ? host.Reads.ReadAsync(question, cancellationToken) : OpenAndReadAsync(question, cancellationToken);

    public async ValueTask<CoordinationResult> WriteAsync(WriteStore write, CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        if (_durabilityGuard is not null)
        {
            await _durabilityGuard.CheckAsync(host, write, cancellationToken).ConfigureAwait(false);
        }

        if (write.FindLargeValue() is not null || write.HasTimeToLive) // only a large store counts the time of an outage
        {
            await _upgrader.EnlargeAsync(host, cancellationToken).ConfigureAwait(false);
        }

        var result = await host.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        if (result is { Outcome: CoordinationOutcome.Full, Share: null })
        {
            await _upgrader.EnlargeAsync(host, cancellationToken).ConfigureAwait(false);
            result = await host.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        }

        return result;
    }

    public async ValueTask<CoordinationResult> AppendAsync(AppendToQueues append, CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        _durabilityGuard?.CheckQueues(host);
        await _upgrader.EnlargeAsync(host, cancellationToken).ConfigureAwait(false);
        return await host.WriteAsync(append, cancellationToken).ConfigureAwait(false);
    }

    public async IAsyncEnumerable<StoreQueryResult> WatchAsync(Func<StoreQuery> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var host = await WaitForHostAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var answer in host.Watches.WatchAsync(ask, cancellationToken).ConfigureAwait(false))
        {
            yield return answer;
        }
    }

    public async Task EnlargeAsync(CancellationToken cancellationToken) =>
        await _upgrader.EnlargeAsync(await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);

    public async ValueTask<bool> TryRaiseVersionAsync(long above, CancellationToken cancellationToken)
    {
        var host = await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
        return (await host.WriteAsync(new RaiseVersion(above), cancellationToken).ConfigureAwait(false)).Outcome == CoordinationOutcome.Done;
    }

    /// <inheritdoc cref="LockStoreService.GetStatusAsync"/>
    public Task<TableStatus?> GetStatusAsync(CancellationToken cancellationToken) => service.GetStatusAsync(cancellationToken);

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

        if (opener.Finder.FindLastKnownOrigin() is not { } lastKnown)
        {
            return null;
        }

        return await opener.OpenAsync(createIfMissing: false, lastKnown, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<StoreQueryResult> OpenAndReadAsync(StoreQuery question, CancellationToken cancellationToken) =>
        await GetHostAsync(createIfMissing: false, cancellationToken).ConfigureAwait(false) is { } host
            ? await host.Reads.ReadAsync(question, cancellationToken).ConfigureAwait(false)
            : question.Answer(CoordinationState.Empty, Guid.Empty); // a read, such as a dashboard's, does not create the register

    /// <summary>Like <see cref="GetOrCreateHostAsync"/>, but waits while the cluster has no voters, or this node reaches no majority of them.</summary>
    private async ValueTask<CoordinationHost> WaitForHostAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await GetOrCreateHostAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationUnavailableException)
            {
                await _scheduler.DelayAsync(WatchRetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gets the register's host on this node, and creates the register if it does not exist.</summary>
    private async ValueTask<CoordinationHost> GetOrCreateHostAsync(CancellationToken cancellationToken) =>
        (await GetHostAsync(createIfMissing: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Gets the register's host on this node. Returns null if the register does not exist and <paramref name="createIfMissing"/> is false.</summary>
    private async ValueTask<CoordinationHost?> GetHostAsync(bool createIfMissing, CancellationToken cancellationToken)
    {
        if (opener.UsableHost is { } host)
        {
            return host;
        }

        try
        {
            var opened = await opener.OpenAsync(createIfMissing, lastKnown: null, cancellationToken).ConfigureAwait(false);
            await opener.WaitUntilUsableAsync(cancellationToken).ConfigureAwait(false);
            return opened;
        }
        catch (OperationCanceledException) when (node.Stopped.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new GossipStateException($"A call to the {Role.Name}", GossipNodeState.Stopped);
        }
        catch (TableUnavailableException e)
        {
            throw new CoordinationUnavailableException($"The store needs the table. {e.Message}", mayHaveHappened: false);
        }
    }
}
