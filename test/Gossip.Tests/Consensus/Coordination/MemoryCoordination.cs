using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Gossip.Coordination;

namespace Gossip.Tests.Coordination;

/// <summary>Locks and a store that several nodes of one test share, without a network. Leases end only by <see cref="MemoryNode.End"/>.</summary>
internal sealed class MemoryCoordination
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _nodes;

    public CoordinationState State { get; private set; } = CoordinationState.Empty;

    public MemoryNode AddNode() => new(this, new NodeInstance(new NodeId(new UInt128(0, ++_nodes)), 1));

    public CoordinationResult Apply(CoordinationChange change)
    {
        TaskCompletionSource changed;
        CoordinationResult? result;
        lock (_gate)
        {
            State = (CoordinationState)State.Apply(OperationFormat.Encode(change), out var bytes);
            _ = OperationFormat.TryReadResult(bytes.Span, out result);
            (changed, _changed) = (_changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        changed.SetResult();
        return result;
    }

    /// <summary>The present state, and what ends when there is another one.</summary>
    public (CoordinationState State, Task Changed) Look()
    {
        lock (_gate)
        {
            return (State, _changed.Task);
        }
    }
}

/// <summary>One node of a <see cref="MemoryCoordination"/>.</summary>
internal sealed class MemoryNode : ICoordination
{
    private readonly Lock _gate = new();
    private readonly MemoryCoordination _cluster;
    private readonly NodeInstance _self;
    private long _lease;
    private long _requests;
    private Action? _expire;

    public MemoryNode(MemoryCoordination cluster, NodeInstance self)
    {
        (_cluster, _self) = (cluster, self);
        Open();
    }

    /// <summary>Ends the node's lease, as when it was cut off for too long. It gets a new one.</summary>
    public void End()
    {
        lock (_gate)
        {
            _cluster.Apply(new CloseLease(_lease));
            Open();
        }
    }

    /// <summary>Lets the node's locks expire by its own clock. The voters still list them.</summary>
    public void Expire() => _expire?.Invoke();

    public async ValueTask<IHeldLock?> AcquireAsync(string name, LockSharing terms, TimeSpan timeout, CancellationToken cancellationToken)
    {
        long lease, request;
        CoordinationResult result;
        lock (_gate)
        {
            (lease, request) = (_lease, ++_requests);
            result = _cluster.Apply(new RequestLock(lease, request, name, terms, Waits: timeout != TimeSpan.Zero));
        }

        if (result.Outcome is CoordinationOutcome.Refused)
        {
            return null;
        }

        if (result.Outcome == CoordinationOutcome.PermitsMismatch)
        {
            throw new LockTermsException(name, terms.Permits, (int)result.Number);
        }

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : timeout);
        try
        {
            while (true)
            {
                var (state, changed) = _cluster.Look();
                if (state.FindLock(name)?.Holders.FirstOrDefault(holder => holder.Value.Lease == lease && holder.Value.Number == request)
                    is { Value: not null } held)
                {
                    var granted = new MemoryLock(_cluster, name, held.Key, lease, request);
                    _expire += granted.Expire;
                    return granted;
                }

                await changed.WaitAsync(deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            _cluster.Apply(new ReleaseLock(lease, request));
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    public ValueTask<StoreQueryResult> ReadAsync(StoreQuery question, CancellationToken cancellationToken)
    {
        var state = question.State ?? _cluster.State;
        var answer = question.Answer(state, Guid.Empty);
        return ValueTask.FromResult(answer with { Next = answer.Next is { } next ? next with { State = state } : null });
    }

    public ValueTask<CoordinationResult> WriteAsync(WriteStore write, CancellationToken cancellationToken)
    {
        var result = _cluster.Apply(write);
        if (result is { Outcome: CoordinationOutcome.Full or CoordinationOutcome.Unsupported, Share: null })
        {
            _cluster.Apply(new EnlargeStore());
            result = _cluster.Apply(write);
        }

        return ValueTask.FromResult(result);
    }

    public ValueTask<CoordinationResult> AppendAsync(AppendToQueues append, CancellationToken cancellationToken)
    {
        _cluster.Apply(new EnlargeStore());
        return ValueTask.FromResult(_cluster.Apply(append with { Floor = 1 }));
    }

    public async IAsyncEnumerable<StoreQueryResult> WatchAsync(Func<StoreQuery> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var (state, changed) = _cluster.Look();
            yield return await this.ReadAllAsync(ask() with { State = state }, cancellationToken);
            await changed.WaitAsync(cancellationToken);
        }
    }

    public Task EnlargeAsync(CancellationToken cancellationToken) => Task.FromResult(_cluster.Apply(new EnlargeStore()));

    public ValueTask<bool> TryRaiseVersionAsync(long above, CancellationToken cancellationToken) =>
        new(_cluster.Apply(new RaiseVersion(above)).Outcome == CoordinationOutcome.Done);

    private void Open() => _lease = _cluster.Apply(new OpenLease(_self, CoordinationLimits.DefaultLeaseTime, $"{_self}")).Number;

    [SuppressMessage(
        "Reliability",
        "CA1001",
        Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Users may read its token after the lock has ended.")]
    private sealed class MemoryLock : IHeldLock
    {
        private readonly CancellationTokenSource _lost = new();
        private readonly MemoryCoordination _cluster;
        private readonly long _lease;
        private readonly long _request;

        public MemoryLock(MemoryCoordination cluster, string name, long token, long lease, long request)
        {
            (_cluster, Name, Token, _lease, _request) = (cluster, name, token, lease, request);
            _ = WatchAsync();
        }

        public string Name { get; }

        public long Token { get; }

        public CancellationToken Lost => _lost.Token;

        public CancellationToken Ended => _lost.Token;

        public bool IsHeld => !_lost.IsCancellationRequested && _cluster.State.Locks.IsInUse(Token);

        public void Expire() => _lost.Cancel();

        public ValueTask ConfirmAsync(CancellationToken cancellationToken) =>
            IsHeld ? ValueTask.CompletedTask : throw new LockLostException(Name, "its lease ended.");

        public async ValueTask ReleaseAsync(NodeId next)
        {
            await _lost.CancelAsync();
            _cluster.Apply(new ReleaseLock(_lease, _request, next));
        }

        private async Task WatchAsync()
        {
            while (true)
            {
                var (state, changed) = _cluster.Look();
                if (!state.Locks.IsInUse(Token))
                {
                    await _lost.CancelAsync();
                    return;
                }

                await changed;
            }
        }
    }
}
