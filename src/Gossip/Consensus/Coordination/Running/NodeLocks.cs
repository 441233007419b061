using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>
/// Runs a node's <see cref="LockClient"/> and completes users' lock requests. The agent runs on the pump (the serial processing loop) of the lock store,
/// which is the replicated register that holds all locks. All locks of a node depend on one lease, which the agent renews.
/// </summary>
internal sealed class NodeLocks : IAsyncDisposable
{
    private const string OperationName = "A lock operation";

    /// <summary>The longest time that a leaving node waits for the release of its locks.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly INodeContext _node;
    private readonly RegisterHost _register;
    private readonly PaxosPump _pump;
    private readonly Func<CoordinationChange, byte[]> _encode;
    private readonly ObservableValue<long> _versions;
    private readonly TimeSpan _operationTimeout;

    /// <summary>The holders of a forgotten store probably use this node's lease time or the default one.</summary>
    private readonly TimeSpan _forgottenLease;
    private readonly LockOutbox _outbox = new();
    private readonly LockClient _agent;
    private readonly Dictionary<long, HeldLock> _locks = [];
    private readonly Dictionary<Ticket, TaskCompletionSource<bool>> _confirmations = [];
    private readonly Scheduler _scheduler;
    private readonly DeadlineTimer _timer;
    private Ticket _lastTicket;
    private long _renewals;
    private int _watchers;
    private bool _isClosed;
    private bool _hasLoggedQuarantine;
    private TaskCompletionSource? _drained;
    private TaskCompletionSource? _closed;

    /// <param name="node">The node.</param>
    /// <param name="register">The lock store.</param>
    /// <param name="options">The lease time, and the timeout of a call to the register.</param>
    /// <param name="encode">Encodes an operation.</param>
    /// <param name="versions">Gets the lock store's version from each result.</param>
    public NodeLocks(INodeContext node, RegisterHost register, TableOptions options, Func<CoordinationChange, byte[]> encode, ObservableValue<long> versions)
    {
        _node = node;
        _register = register;
        _pump = register.Pump;
        _encode = encode;
        _versions = versions;
        _operationTimeout = options.OperationTimeout;
        _forgottenLease = TimeSpan.Max(options.LeaseTime, CoordinationLimits.DefaultLeaseTime);
        _agent = new LockClient(register.Setup.Self, register.Setup.Address.ToString(), options.LeaseTime, _outbox) { GetQuarantine = GetQuarantine };
        _scheduler = Scheduler.For(node.TimeProvider);
        _timer = new DeadlineTimer(_scheduler, _pump.Clock, () => Post(() => _agent.OnTick(_pump.Clock.Now)));
    }

    /// <summary>The validity of the node's lease; null while it is not known to be valid.</summary>
    public LeaseValidity? Lease => _agent.Validity;

    /// <summary>The number of times that the node's lease was renewed.</summary>
    public long Renewals => Volatile.Read(ref _renewals);

    /// <summary>
    /// Whether the node's lease is valid now and still belongs to the given <see cref="LeaseValidity.LeaseEpoch"/>. A new epoch begins each time the node
    /// loses its locks, so a later renewal cannot revive them.
    /// </summary>
    public bool IsLeaseValid(int epoch) =>
        _agent.Validity is { } lease && lease.LeaseEpoch == epoch && lease.GetRemaining(_pump.Clock.Now) > TimeSpan.Zero;

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockSharing terms, TimeSpan acquireTimeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var pending = new HeldLock(this, name, _scheduler);
        Post(() =>
        {
            if (_isClosed)
            {
                pending.TryFail(new GossipStateException(OperationName, GossipNodeState.Stopping));
                return;
            }

            var now = _pump.Clock.Now;
            var deadline = GetDeadline(now.Time, acquireTimeout);
            pending.RequestId = _agent.Request(now, name, terms, waits: acquireTimeout != TimeSpan.Zero, deadline);
            _locks.Add(pending.RequestId, pending);
        });
        try
        {
            var answer = await _pump.WaitAsync(pending.Answer, cancellationToken).ConfigureAwait(false);
            return answer switch
            {
                { Kind: LockUpdateKind.Granted } => pending,
                { Kind: LockUpdateKind.TimedOut } => await HandleTimeoutAsync(name, acquireTimeout, cancellationToken).ConfigureAwait(false),
                { Outcome: CoordinationOutcome.Refused } => null,
                { Outcome: CoordinationOutcome.PermitsMismatch } => throw new LockTermsException(name, terms.Permits, (int)answer.Number),
                { Outcome: CoordinationOutcome.Full } =>
                    throw StoreUpgrader.CreateError(new ShareResult(ShareKind.Locks, int.CreateSaturating(answer.Number), CoordinationLimits.MaxBytes)),
                _ => throw new CoordinationUnavailableException(
                    $"The voters do not support this kind of request for the lock '{name}'. "
                    + "Upgrade all nodes to the library version that this node runs.", mayHaveHappened: false),
            };
        }
        catch (OperationCanceledException)
        {
            await pending.ReleaseAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async ValueTask ConfirmAsync(HeldLock held, CancellationToken cancellationToken)
    {
        var confirmed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            _lastTicket = _lastTicket.Next();
            _confirmations.Add(_lastTicket, confirmed);
            _agent.Confirm(_pump.Clock.Now, _lastTicket, held.RequestId);
        });
        if (!await _pump.WaitAsync(confirmed.Task, cancellationToken).ConfigureAwait(false))
        {
            throw held.IsHeld
                ? new CoordinationUnavailableException(
                    $"The lock '{held.Name}' could not be confirmed, because a majority of the voters did not respond in time. It is still held.",
                    mayHaveHappened: false)
                : new LockLostException(held.Name, "it was released, or its lease was not renewed in time.");
        }
    }

    public void Release(HeldLock held, NodeId next) => Post(() =>
    {
        _locks.Remove(held.RequestId);
        _agent.Release(_pump.Clock.Now, held.RequestId, next);
    });

    /// <summary>Counts a user's watch as started or ended. The agent watches the lock store while the count is above zero.</summary>
    public void UpdateWatchCount(bool isStarting) => Post(() =>
    {
        var wasWatching = _watchers > 0;
        _watchers += isStarting ? 1 : -1;
        var isWatching = _watchers > 0;
        if (isWatching != wasWatching && !_isClosed)
        {
            _agent.Watch(_pump.Clock.Now, isWatching);
        }
    });

    /// <summary>Handles an event from the lock store's coordinator. Called on the pump.</summary>
    public void OnEvent(in CoordinationEvent coordinationEvent)
    {
        _agent.OnEvent(_pump.Clock.Now, coordinationEvent);
        ProcessOutbox();
    }

    /// <summary>
    /// Fails the waiting requests, cancels the tokens of the held locks, and waits until their users have released them. This node cannot acquire locks again
    /// until <see cref="Reopen"/> is called. Cancelling the wait is no error.
    /// </summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            _drained = drained;
            EndRequests();
        });
        await _pump.WaitAsync(drained.Task, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Ends the lease before the node leaves. If a lock is still in use, only stops renewing the lease, because the lock's next holder would begin while the
    /// work here still runs. Without a majority, the lease is left to expire too.
    /// </summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout, _node.TimeProvider);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            _closed = closed;
            EndRequests();
            var now = _pump.Clock.Now;
            _agent.Watch(now, watches: false);
            if (_locks.Count == 0)
            {
                _agent.Close(now);
            }
            else
            {
                LockLog.LeftToExpire(_node.Logger, _locks.Count, UntrustedText.Clean(_locks.Values.First().Name));
                _locks.Clear();
                _agent.Abandon(now);
            }

            if (!_outbox.Changes.Exists(static item => item.Change is CloseLease))
            {
                closed.TrySetResult(); // there is nothing to wait for
            }
        });
        await _pump.WaitAsync(closed.Task, wait.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Marks all locks as lost before their lease ends, because the store that granted them is gone.</summary>
    public void GiveUpLocks() => Post(() =>
    {
        if (_locks.Count > 0)
        {
            _agent.Abandon(_pump.Clock.Now);
        }
    });

    /// <summary>Allows new locks after the node has joined again.</summary>
    public void Reopen() => Post(() =>
    {
        _isClosed = false;
        _agent.Watch(_pump.Clock.Now, _watchers > 0);
    });

    /// <summary>Marks all locks as lost. Called after the pump has ended, because nothing renews the lease after that.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var held in _locks.Values)
        {
            held.MarkEnded();
        }

        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    private Instant GetDeadline(Instant now, TimeSpan acquireTimeout)
    {
        var quarantine = GetQuarantine();
        if (quarantine > TimeSpan.Zero && !_hasLoggedQuarantine)
        {
            _hasLoggedQuarantine = true;
            LockLog.FirstLocksWait(_node.Logger, Math.Ceiling(quarantine.TotalSeconds));
        }

        if (acquireTimeout == Timeout.InfiniteTimeSpan)
        {
            return Instant.Never;
        }

        // A request that does not wait for the lock still waits for the voters' answer.
        var timeout = acquireTimeout > TimeSpan.Zero ? acquireTimeout : _operationTimeout;
        return now + quarantine + timeout;
    }

    /// <summary>A new table without data directories may follow one whose holders are cut off, and keep their locks for one more lease.</summary>
    private TimeSpan GetQuarantine() => _node.LowestTableAge is { } age ? TimeSpan.Max(_forgottenLease - age, TimeSpan.Zero) : TimeSpan.Zero;

    /// <summary>Refuses new requests, and fails the waiting ones. Held locks are only cancelled: they stay until their users release them.</summary>
    private void EndRequests()
    {
        _isClosed = true;
        foreach (var (request, held) in _locks)
        {
            held.MarkEnded();
            if (held.TryFail(new GossipStateException(OperationName, GossipNodeState.Stopping)))
            {
                _locks.Remove(request);
                _agent.Release(_pump.Clock.Now, request);
            }
        }
    }

    private void Post(Action action) => _pump.Post(
        (_, _) =>
        {
            action();
            ProcessOutbox();
        },
        runInline: true);

    /// <summary>Processes the agent's outbox. Lock updates come first, so that users learn of a lost lock before another node can acquire it.</summary>
    private void ProcessOutbox()
    {
        ReportUpdates();
        if (_locks.Count == 0)
        {
            _drained?.TrySetResult();
        }

        foreach (var (ticket, isConfirmed) in _outbox.Confirmed)
        {
            if (_confirmations.Remove(ticket, out var waiting))
            {
                waiting.TrySetResult(isConfirmed);
            }
        }

        foreach (var (ticket, change, deadline) in _outbox.Changes)
        {
            _register.Calls.RequestChange(_encode(change), deadline, change.IsUrgent, result => OnResult(ticket, change, result));
        }

        _outbox.Clear();
        _timer.Arm(_agent.NextDeadline);
    }

    private void ReportUpdates()
    {
        var lostCount = 0;
        var lostName = "";
        foreach (var update in _outbox.Updates)
        {
            if (!_locks.TryGetValue(update.Request, out var held))
            {
                continue;
            }

            if (update.Kind != LockUpdateKind.Granted)
            {
                _locks.Remove(update.Request);
            }

            held.OnUpdate(update);
            if (update.Kind == LockUpdateKind.Lost)
            {
                lostCount++;
                lostName = held.Name;
            }
        }

        if (lostCount > 0)
        {
            LockLog.Lost(_node.Logger, lostCount, UntrustedText.Clean(lostName));
        }
    }

    private void OnResult(Ticket ticket, CoordinationChange change, ClientResult answer)
    {
        var result = answer.Status == ClientStatus.Done && OperationFormat.TryReadResult(answer.Result.Span, out var read) ? read : null;
        if (result is not null)
        {
            _versions.Advance(result.Version);
        }

        if (change is RenewLease && result?.Outcome == CoordinationOutcome.Done)
        {
            Interlocked.Increment(ref _renewals);
        }

        if (change is CloseLease)
        {
            _closed?.TrySetResult();
        }

        _agent.OnResult(_pump.Clock.Now, ticket, result);
        ProcessOutbox();
    }

    /// <summary>
    /// Determines the result of a request that was not answered in time. If there is a quorum and the caller's timeout was shorter than the operation
    /// timeout, the answer was probably just late. The result is then null (not acquired). Otherwise, the method throws a
    /// <see cref="CoordinationUnavailableException"/>.
    /// </summary>
    private async ValueTask<IHeldLock?> HandleTimeoutAsync(string name, TimeSpan acquireTimeout, CancellationToken cancellationToken)
    {
        var status = await _register.GetStatusAsync(cancellationToken).ConfigureAwait(false);
        var wasTimeoutShort = acquireTimeout > TimeSpan.Zero && acquireTimeout < _operationTimeout;
        if (status.HasQuorum && wasTimeoutShort)
        {
            return null;
        }

        throw new CoordinationUnavailableException(
            $"The lock '{name}' was not acquired, because a majority of the voters did not respond in time. {status.Diagnosis}", mayHaveHappened: false);
    }
}
