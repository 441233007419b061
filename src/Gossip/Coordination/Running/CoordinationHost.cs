using System.Runtime.CompilerServices;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>
/// Runs the lock store on this node: the node's vote, its lease and locks, and its watches. The lock store is the register (a value replicated by
/// consensus) that holds the cluster's locks and key-value store.
/// </summary>
internal sealed class CoordinationHost : IRegisterExtension, IAsyncDisposable
{
    private readonly LeaseTimers _leaseTimers;
    private readonly Feed<long> _versions = new(-1); // the highest version number that this node knows
    private readonly TimeProvider _time;
    private readonly TimeSpan _operationTimeout;
    private readonly Task _cleanupTask;

    /// <summary>The incarnation of the register that this node uses, boxed so that watches can read it atomically.</summary>
    private volatile StrongBox<Guid> _register = new(Guid.Empty);

    public CoordinationHost(INodeContext node, AgreementSetup setup, IAcceptorStore store, TableOptions options, RegisterMetrics metrics)
    {
        (_time, _operationTimeout) = (node.TimeProvider, options.OperationTimeout);
        _leaseTimers = new LeaseTimers(GetFloor);
        Agreement = new AgreementHost(node, NodeCoordination.Role, setup with { Maintenance = _leaseTimers }, store, metrics, this);
        Locks = new NodeLocks(node, Agreement, options, Encode, _versions);
        _cleanupTask = Scheduler.For(_time).Start(CleanUpWhenEndedAsync);
        Agreement.Start();
    }

    public AgreementHost Agreement { get; }

    public NodeLocks Locks { get; }

    public async ValueTask<CoordinationState> ReadAsync(CancellationToken cancellationToken) =>
        (CoordinationState)(await Agreement.ReadAsync(_operationTimeout, cancellationToken).ConfigureAwait(false)).State;

    public async ValueTask<CoordinationResult> WriteAsync(CoordinationChange write, CancellationToken cancellationToken)
    {
        var answer = await Agreement.ChangeAsync(Encode(write), _operationTimeout, cancellationToken).ConfigureAwait(false);
        if (!OperationFormat.TryReadResult(answer.Span, out var result))
        {
            return new CoordinationResult(CoordinationOutcome.Unsupported, 0);
        }

        _versions.Advance(result.Version);
        return result;
    }

    /// <summary>
    /// Enumerates the states of the lock store until the node stops. The watch survives the loss of a majority, a change of coordinator, and the replacement of
    /// the register.
    /// </summary>
    public async IAsyncEnumerable<CoordinationState> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Locks.UpdateWatchCount(isStarting: true);
        try
        {
            CoordinationState? seen = null;

            // Stop as soon as the register's processing loop has ended, because reads then fail immediately. If many watches kept retrying, they would
            // occupy all threads, and leave none for CleanUpWhenEndedAsync to complete _versions.
            while (!Agreement.Pump.Ended.IsCompleted && _versions.Read(out var latest, out var next))
            {
                var isSameRegister = seen?.Register == _register.Value;
                if (isSameRegister && latest <= seen!.Version)
                {
                    await next.WaitAsync(cancellationToken).ConfigureAwait(false);
                }
                else if (await TryReadAsync(isSameRegister ? latest : long.MaxValue, cancellationToken).ConfigureAwait(false) is { } state)
                {
                    _versions.Advance(state.Version);

                    // The voters have a lower version than expected if the stored data was lost and created anew. Another read may have learned more since.
                    _versions.PublishIf(state.Version, (current, read) => current == latest && read < latest);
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
            Locks.UpdateWatchCount(isStarting: false);
        }
    }

    void IRegisterExtension.OnBatch(Lineage register)
    {
        if (register.Incarnation != _register.Value)
        {
            _register = new StrongBox<Guid>(register.Incarnation);
            _versions.Publish(-1); // the numbers begin anew
        }

        foreach (var (to, coordinationEvent) in _leaseTimers.Events)
        {
            Agreement.Router.SendEvent(to, coordinationEvent.Encode());
        }

        _leaseTimers.Events.Clear();
    }

    bool IRegisterExtension.AcceptsChange(ReadOnlySpan<byte> change) => !OperationFormat.IsInternal(change);

    void IRegisterExtension.OnEvent(ReadOnlySpan<byte> body)
    {
        if (CoordinationEvent.TryRead(body, out var coordinationEvent))
        {
            _versions.Advance(coordinationEvent.Version);
            Locks.OnEvent(coordinationEvent);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Agreement.DisposeAsync().ConfigureAwait(false);
        await _cleanupTask.ConfigureAwait(false);
    }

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
        await Strand.ResumeCall(Agreement.Pump.Ended, CancellationToken.None).ConfigureAwait(false);
        _versions.Complete();
        await Locks.DisposeAsync().ConfigureAwait(false);
    }
}
