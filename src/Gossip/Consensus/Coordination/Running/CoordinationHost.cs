using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>
/// Runs the lock store on this node: the node's vote, its lease and locks, and its watches. The lock store is the register (a value replicated by
/// consensus) that holds the cluster's locks and key-value store.
/// </summary>
internal sealed class CoordinationHost : IRegisterExtension, IAsyncDisposable
{
    private readonly LockStoreMaintenance _maintenance;
    private readonly ReadHandler _readHandler;
    private readonly ObservableValue<long> _versions = new(-1); // the highest version number that this node knows
    private readonly TimeProvider _time;
    private readonly TimeSpan _operationTimeout;
    private readonly Task _dispatching;
    private readonly Task _cleanupTask;
    private HistoryId _register;

    public CoordinationHost(INodeContext node, PaxosSetup setup, IAcceptorStorage storage, TableOptions options, RegisterMetrics metrics)
    {
        _time = node.TimeProvider;
        _operationTimeout = options.OperationTimeout;
        _maintenance = new LockStoreMaintenance(GetFloor);
        _readHandler = new ReadHandler { StartedAt = _maintenance.StartedAt };
        var lockStoreSetup = setup with { Maintenance = _maintenance, Answerer = _readHandler };
        Register = new RegisterHost(node, NodeCoordination.Role, lockStoreSetup, storage, metrics, this);
        Reads = new NodeReads(node, Register, _operationTimeout, _maintenance.StartedAt);
        Locks = new NodeLocks(node, Register, options, Encode, _versions);
        Watches = new NodeWatches(Register, Reads, Locks, _versions);
        _dispatching = Scheduler.For(_time).Start(Watches.DispatchAsync);
        _cleanupTask = Scheduler.For(_time).Start(CleanUpWhenEndedAsync);
        Register.Start();
    }

    public RegisterHost Register { get; }

    public NodeLocks Locks { get; }

    public NodeReads Reads { get; }

    public NodeWatches Watches { get; }

    public async ValueTask<CoordinationResult> WriteAsync(CoordinationChange write, CancellationToken cancellationToken)
    {
        var answer = await Register.ChangeAsync(Encode(write), _operationTimeout, cancellationToken).ConfigureAwait(false);
        if (!OperationFormat.TryReadResult(answer.Span, out var result))
        {
            return new CoordinationResult(CoordinationOutcome.Unsupported, 0);
        }

        Watches.OnWritten(write, result.Version);
        return result;
    }

    void IRegisterExtension.OnBatch(HistoryId register)
    {
        foreach (var (to, coordinationEvent) in _maintenance.Events)
        {
            Register.Router.SendEvent(to, coordinationEvent.Encode());
        }

        _maintenance.Events.Clear();
        if (register.Incarnation != _register.Incarnation)
        {
            OnSwitched(register);
        }

        Watches.OnBatch(register.Incarnation);
        if (_readHandler.SnapshotCount > 0)
        {
            _readHandler.Expire(Register.Pump.Now, Register.Held?.State as CoordinationState);
        }
    }

    byte[]? IRegisterExtension.OnInquiry(PaxosEngine engine, Instant now, NodeInstance from, ReadOnlySpan<byte> body)
    {
        if (body.Length > CoordinationInquiry.MaxBytes || !CoordinationInquiry.TryRead(body, out var inquiry))
        {
            return null;
        }

        if (inquiry.Page is { } question)
        {
            return _readHandler.AnswerPage(now, question);
        }

        var haveWatchesChanged = _maintenance.Filter.Set(now, from, inquiry.Watched);
        if (haveWatchesChanged && engine is { IsLeading: true, Known.State.Height: var version })
        {
            // Until this message, the filter may have held back a notification that the node's new watch needs.
            _maintenance.Events.Add((from, CoordinationEvent.ForVersion(version)));
        }

        return null;
    }

    void IRegisterExtension.OnInquiryReply(NodeId from, InquiryReply reply) => Reads.OnReply(from, reply);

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
        await Register.DisposeAsync().ConfigureAwait(false);
        await _cleanupTask.ConfigureAwait(false);
        await _dispatching.ConfigureAwait(false);
    }

    /// <summary>A successor waits until the old locks have expired. An unrelated store may have granted them already.</summary>
    private void OnSwitched(HistoryId register)
    {
        if (!_register.IsNone && !register.Succeeds(_register))
        {
            Locks.GiveUpLocks();
        }

        _register = register;
    }

    /// <summary>
    /// Encodes an operation together with the current time. If the register is new, it uses that time, in microseconds, as its first version number.
    /// </summary>
    private byte[] Encode(CoordinationChange change) => OperationFormat.Encode(change.WithFloor(GetFloor()));

    private long GetFloor() => (long)HybridTimestamp.ToMicros(_time.GetUtcNow());

    /// <summary>Marks all locks as lost once the register's processing loop has ended, because nothing renews the lease after that.</summary>
    private async Task CleanUpWhenEndedAsync()
    {
        await Strand.ResumeCall(Register.Pump.Ended, CancellationToken.None).ConfigureAwait(false);
        _versions.Complete();
        await Locks.DisposeAsync().ConfigureAwait(false);
    }
}
