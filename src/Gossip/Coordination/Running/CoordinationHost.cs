using System.Runtime.CompilerServices;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>
/// Runs the lock store on this node: the node's vote, its lease and locks, and its watches. The lock store is the register (a value replicated by
/// consensus) that holds the cluster's locks and key-value store.
/// </summary>
internal sealed class CoordinationHost : ICoordination, IRegisterExtension, IAsyncDisposable
{
    /// <summary>The longest time that a leaving node waits for the release of its locks.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly LeaseTimers _leaseTimers;
    private readonly TableVersionFeed _versions = new();
    private readonly NodeLocks _locks;
    private readonly TimeProvider _time;
    private readonly TimeSpan _operationTimeout;
    private readonly Task _cleanupTask;

    /// <summary>The incarnation of the register that this node uses, boxed so that watches can read it atomically.</summary>
    private volatile StrongBox<Guid> _register = new(Guid.Empty);

    public CoordinationHost(RegisterHosting hosting, AgreementSetup setup, IAcceptorStore store, TimeSpan leaseTime)
    {
        (_time, _operationTimeout, LeaseTime) = (hosting.Time, hosting.Options.Table!.OperationTimeout, leaseTime);
        _leaseTimers = new LeaseTimers(GetFloor);
        Agreement = hosting.CreateHost(RegisterRole.Coordination, setup with { Maintenance = _leaseTimers }, store, this);
        _locks = new NodeLocks(Agreement, Encode, ObserveVersion, leaseTime, _operationTimeout, _time, hosting.Logger);
        _cleanupTask = Scheduler.For(_time).Start(CleanUpWhenEndedAsync);
        Agreement.Start();
    }

    public AgreementHost Agreement { get; }

    public TimeSpan LeaseTime { get; }

    /// <summary>The number of times that the node's lease was renewed.</summary>
    public long Renewals => _locks.Renewals;

    public ValueTask<IHeldLock?> AcquireAsync(string name, LockTerms terms, TimeSpan timeout, CancellationToken cancellationToken) =>
        _locks.AcquireAsync(name, terms, timeout, cancellationToken);

    public async ValueTask<CoordinationState> ReadAsync(CancellationToken cancellationToken) =>
        (CoordinationState)(await Agreement.ReadAsync(_operationTimeout, cancellationToken).ConfigureAwait(false)).State;

    public async ValueTask<CoordinationResult> WriteAsync(WriteStore write, CancellationToken cancellationToken)
    {
        var answer = await Agreement.ChangeAsync(Encode(write), _operationTimeout, cancellationToken).ConfigureAwait(false);
        if (!OperationFormat.TryReadResult(answer.Span, out var result))
        {
            return new CoordinationResult(CoordinationOutcome.Unsupported, 0);
        }

        ObserveVersion(result);
        return result;
    }

    /// <summary>
    /// Enumerates the states of the lock store until the node stops. The watch survives the loss of a majority, a change of coordinator, and the replacement of
    /// the register.
    /// </summary>
    public async IAsyncEnumerable<CoordinationState> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        _locks.UpdateWatchCount(isStarting: true);
        try
        {
            CoordinationState? seen = null;

            // Stop as soon as the register's processing loop has ended, because reads then fail immediately. If many watches kept retrying, they would
            // occupy all threads, and leave none for CleanUpWhenEndedAsync to complete _versions.
            while (!Agreement.Ended.IsCompleted && _versions.Read(out var latest, out var next))
            {
                var isSameRegister = seen?.Register == _register.Value;
                if (isSameRegister && latest <= seen!.Version)
                {
                    await next.WaitAsync(cancellationToken).ConfigureAwait(false);
                }
                else if (await TryReadAsync(isSameRegister ? latest : long.MaxValue, cancellationToken).ConfigureAwait(false) is { } state)
                {
                    ObserveVersion(state.Version);
                    _versions.LowerIfUnchanged(latest, state.Version);
                    if (state.Register != seen?.Register || state.Version > seen.Version)
                    {
                        seen = state;
                        yield return state;
                    }
                }
            }
        }
        finally
        {
            _locks.UpdateWatchCount(isStarting: false);
        }
    }

    /// <inheritdoc cref="NodeLocks.DrainAsync"/>
    public async Task DrainAsync(CancellationToken cancellationToken) =>
        await _locks.DrainAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Ends the lease before the node leaves. If a lock is still in use, or no majority is available, the lease is left to expire.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, _time);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        await _locks.CloseAsync(wait.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Resumes taking part in the lock store after the node has rejoined the cluster.</summary>
    public void Rejoin()
    {
        Agreement.Rejoin();
        _locks.Reopen();
    }

    void IRegisterExtension.OnBatch(Lineage register)
    {
        if (register.Incarnation != _register.Value)
        {
            _register = new StrongBox<Guid>(register.Incarnation);
            _versions.Reset();
        }

        foreach (var (to, coordinationEvent) in _leaseTimers.Events)
        {
            Agreement.SendEvent(to, coordinationEvent.Encode());
        }

        _leaseTimers.Events.Clear();
    }

    bool IRegisterExtension.AcceptsChange(ReadOnlySpan<byte> change) => !OperationFormat.IsInternal(change);

    void IRegisterExtension.OnEvent(ReadOnlySpan<byte> body)
    {
        if (CoordinationEvent.TryRead(body, out var coordinationEvent))
        {
            ObserveVersion(coordinationEvent.Version);
            _locks.OnEvent(coordinationEvent);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Agreement.DisposeAsync().ConfigureAwait(false);
        await _cleanupTask.ConfigureAwait(false);
    }

    private void ObserveVersion(CoordinationResult result) => ObserveVersion(result.Version);

    private void ObserveVersion(long version) => _versions.Advance(version);

    /// <summary>
    /// Encodes an operation together with the current time. If the register is new, it uses that time, in microseconds, as its first version number.
    /// </summary>
    private byte[] Encode(CoordinationChange change) => OperationFormat.Encode(change.WithFloor(GetFloor()));

    private long GetFloor() => (long)HybridTimestamp.ToMicros(_time.GetUtcNow());

    /// <summary>
    /// Gets the locally known state if it has at least the given version, and otherwise reads the state from the voters. Returns null if the voters do not
    /// answer.
    /// </summary>
    private async ValueTask<CoordinationState?> TryReadAsync(long version, CancellationToken cancellationToken)
    {
        if (Agreement.Known is { } known && known.State.Height >= version && known.Lineage.Incarnation == _register.Value)
        {
            return StateOf(known);
        }

        try
        {
            return StateOf(await Agreement.ReadAsync(_operationTimeout, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception e) when (e is CoordinationUnavailableException or GossipStateException)
        {
            return null;
        }

        static CoordinationState StateOf(RegisterValue value) => (CoordinationState)value.State with { Register = value.Lineage.Incarnation };
    }

    /// <summary>Marks all locks as lost once the register's processing loop has ended, because nothing renews the lease after that.</summary>
    private async Task CleanUpWhenEndedAsync()
    {
        await Strand.ResumeCall(Agreement.Ended, CancellationToken.None).ConfigureAwait(false);
        _versions.Complete();
        await _locks.DisposeAsync().ConfigureAwait(false);
    }
}
