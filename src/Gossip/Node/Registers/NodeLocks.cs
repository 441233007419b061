using Gossip.Agreement;
using Gossip.Coordination;

namespace Gossip.Node;

/// <summary>
/// Runs a node's <see cref="LockAgent"/> and completes users' lock requests. The agent runs on the pump (the serial processing loop) of the lock store,
/// which is the replicated register that holds all locks. All locks of a node depend on one lease, which the agent renews.
/// </summary>
internal sealed class NodeLocks : IAsyncDisposable
{
    private const string Call = "A lock operation";

    /// <summary>The longest due time for the timer. Timers do not support more than 49 days, but a user's timeout may be longer.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly AgreementHost _register;
    private readonly Func<CoordinationChange, byte[]> _encode;
    private readonly Action<CoordinationResult> _learn;
    private readonly TimeSpan _timeout;
    private readonly LockOutbox _outbox = new();
    private readonly LockAgent _agent;
    private readonly Dictionary<long, HeldLock> _locks = [];
    private readonly Dictionary<long, TaskCompletionSource<bool>> _confirmations = [];
    private readonly ITimer _timer;
    private long _armedFor = long.MaxValue;
    private long _lastTicket;
    private long _renewals;
    private int _watchers;
    private bool _isClosed;
    private TaskCompletionSource? _closed;

    /// <param name="register">The lock store.</param>
    /// <param name="encode">Encodes an operation.</param>
    /// <param name="learn">Called with each result, which includes the lock store's version.</param>
    /// <param name="leaseTime">The duration of the node's lease after a renewal.</param>
    /// <param name="timeout">The timeout of a call to the register.</param>
    /// <param name="time">The clock.</param>
    public NodeLocks(AgreementHost register, Func<CoordinationChange, byte[]> encode, Action<CoordinationResult> learn, TimeSpan leaseTime, TimeSpan timeout, TimeProvider time)
    {
        (_register, _encode, _learn, _timeout) = (register, encode, learn, timeout);
        var setup = register.Setup;
        _agent = new LockAgent(setup.Self, setup.Address.ToString(), leaseTime, _outbox);
        _timer = time.CreateTimer(static locks => ((NodeLocks)locks!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The validity of the node's lease; null while it is not known to be valid.</summary>
    public LeaseValidity? Term => _agent.Term;

    /// <summary>The number of times that the node's lease was renewed.</summary>
    public long Renewals => Volatile.Read(ref _renewals);

    /// <summary>
    /// Whether the node's lease is valid now and still belongs to the given <see cref="LeaseValidity.Series"/>. A new series begins each time the node
    /// loses its locks, so a later renewal cannot revive them.
    /// </summary>
    public bool Lasts(int series) => _agent.Term is { } term && term.Series == series && term.Left(_register.Clock.Now) > TimeSpan.Zero;

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockTerms terms, TimeSpan patience, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var wanted = new HeldLock(this, name);
        Run(() =>
        {
            if (_isClosed)
            {
                wanted.Fail(new GossipStateException(Call, GossipNodeState.Stopping));
                return;
            }

            var now = _register.Clock.Now;
            var deadline = patience == Timeout.InfiniteTimeSpan ? long.MaxValue : now.Ticks + Math.Min((patience > TimeSpan.Zero ? patience : _timeout).Ticks, long.MaxValue / 2);
            wanted.Request = _agent.Request(now, name, terms, waits: patience != TimeSpan.Zero, deadline);
            _locks.Add(wanted.Request, wanted);
        });
        try
        {
            var answer = await _register.WaitAsync(wanted.Answer, cancellationToken).ConfigureAwait(false);
            return answer switch
            {
                { Kind: LockUpdateKind.Granted } => wanted,
                { Kind: LockUpdateKind.TimedOut } => await ExplainAsync(name, patience, cancellationToken).ConfigureAwait(false),
                { Outcome: CoordinationOutcome.Refused } => null,
                { Outcome: CoordinationOutcome.OtherTerms } => throw new LockTermsException(name, terms.Permits, (int)answer.Number),
                { Outcome: CoordinationOutcome.Full } => throw new CoordinationLimitException(
                    "The size of the lock store in bytes", answer.Number, CoordinationLimits.MaxBytes, "Delete entries of the store, or let fewer requests wait at the same time."),
                _ => throw new CoordinationUnavailableException($"The nodes that keep the locks (the voters) do not support this kind of request for the lock '{name}'. Update all nodes to the library version that this node runs.", mayHaveHappened: false),
            };
        }
        catch (OperationCanceledException)
        {
            await wanted.ReleaseAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async ValueTask ConfirmAsync(HeldLock held, CancellationToken cancellationToken)
    {
        var confirmed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(() =>
        {
            _confirmations.Add(++_lastTicket, confirmed);
            _agent.Confirm(_register.Clock.Now, _lastTicket, held.Request);
        });
        if (!await _register.WaitAsync(confirmed.Task, cancellationToken).ConfigureAwait(false))
        {
            throw held.IsHeld
                ? new CoordinationUnavailableException($"The lock '{held.Name}' could not be confirmed, because no majority answered in time. It is still held.", mayHaveHappened: false)
                : new LockLostException(held.Name, "it was released, or its lease was not renewed in time.");
        }
    }

    public void Release(HeldLock held, NodeId next) => Run(() =>
    {
        _locks.Remove(held.Request);
        _agent.Release(_register.Clock.Now, held.Request, next);
    });

    /// <summary>Counts a user's watch as started or ended. The agent watches the lock store while the count is above zero.</summary>
    public void Watch(bool begins) => Run(() =>
    {
        var before = _watchers > 0;
        _watchers += begins ? 1 : -1;
        if (before != _watchers > 0 && !_isClosed)
        {
            _agent.Watch(_register.Clock.Now, _watchers > 0);
        }
    });

    /// <summary>Handles an event from the lock store's coordinator. Called on the pump.</summary>
    public void OnEvent(in CoordinationEvent happened)
    {
        _agent.OnEvent(_register.Clock.Now, happened);
        Execute();
    }

    /// <summary>
    /// Releases all locks before the node leaves, so that other nodes can acquire them immediately. This node cannot acquire locks again until
    /// <see cref="Reopen"/> is called.
    /// </summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(() =>
        {
            (_isClosed, _closed) = (true, closed);
            var now = _register.Clock.Now;
            foreach (var (request, held) in _locks)
            {
                held.End();
                held.Fail(new GossipStateException(Call, GossipNodeState.Stopping));
                _agent.Release(now, request);
            }

            _locks.Clear();
            _agent.Watch(now, watches: false);
            _agent.Close(now);
            if (!_outbox.Changes.Exists(static item => item.Change is CloseLease))
            {
                closed.TrySetResult(); // there was no lease
            }
        });
        await _register.WaitAsync(closed.Task, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Allows new locks after the node has joined again.</summary>
    public void Reopen() => Run(() =>
    {
        _isClosed = false;
        _agent.Watch(_register.Clock.Now, _watchers > 0);
    });

    /// <summary>Marks all locks as lost. Called after the pump has ended, because nothing renews the lease after that.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var held in _locks.Values)
        {
            held.End();
        }

        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    private void Run(Action action) => _register.Post(() =>
    {
        action();
        Execute();
    });

    private void OnTimer() => Run(() =>
    {
        _armedFor = long.MaxValue;
        _agent.OnTick(_register.Clock.Now);
    });

    /// <summary>Processes the agent's outbox. Lock updates come first, so that users learn of a lost lock before another node can acquire it.</summary>
    private void Execute()
    {
        foreach (var update in _outbox.Updates)
        {
            if (update.Kind == LockUpdateKind.Granted ? _locks.TryGetValue(update.Request, out var held) : _locks.Remove(update.Request, out held))
            {
                held.OnUpdate(update);
            }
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
            _register.Change(_encode(change), deadline, result => OnResult(ticket, change, result));
        }

        _outbox.Clear();
        Arm(_agent.NextDeadline);
    }

    private void OnResult(long ticket, CoordinationChange change, ClientResult answer)
    {
        var result = answer.Status == ClientStatus.Done && OperationFormat.TryReadResult(answer.Result.Span, out var read) ? read : null;
        if (result is not null)
        {
            _learn(result);
        }

        if (change is RenewLease && result?.Outcome == CoordinationOutcome.Done)
        {
            Interlocked.Increment(ref _renewals);
        }

        if (change is CloseLease)
        {
            _closed?.TrySetResult();
        }

        _agent.OnResult(_register.Clock.Now, ticket, result);
        Execute();
    }

    private void Arm(long deadline)
    {
        if (deadline < _armedFor)
        {
            var now = _register.Clock.Ticks;
            _armedFor = Math.Min(deadline, now + LongestWait.Ticks);
            _timer.Change(TimeSpan.FromTicks(Math.Max(_armedFor - now, 0)) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Determines the result of a request that was not answered in time. If there is a quorum and the caller's timeout was shorter than the operation
    /// timeout, the answer was probably just late. The result is then null (not acquired). Otherwise, the method throws a
    /// <see cref="CoordinationUnavailableException"/>.
    /// </summary>
    private async ValueTask<IHeldLock?> ExplainAsync(string name, TimeSpan patience, CancellationToken cancellationToken)
    {
        var status = await _register.GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return status.HasQuorum && patience > TimeSpan.Zero && patience < _timeout ? null : throw new CoordinationUnavailableException(
            $"The lock '{name}' was not acquired, because no majority of the voters answered in time. {status.Diagnosis}", mayHaveHappened: false);
    }
}
