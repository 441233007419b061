using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A reliable message or a request to one target, with the timer for its retries and its timeout. Guarded by the lock of its sender.</summary>
internal sealed class LegacyCall(NodeInstance target, MessageMode mode, ReadOnlyMemory<byte> body, TimeSpan timeout, TimeProvider time)
{
    private readonly TaskCompletionSource<Answer> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Instant _started = time.GetInstant();
    private ITimer? _timer;
    private TimeSpan _retryAt = TimeSpan.MaxValue;

    // A packet that a relay returns does not say which attempt it was, so another copy may have arrived. The outcome is then a timeout, not "unreachable".
    private bool _wasReturned;

    public NodeInstance Target => target;

    public MessageMode Mode => mode;

    public ReadOnlyMemory<byte> Body => body;

    public QueueFullMode WhenFull { get; init; } = QueueFullMode.Fail;

    /// <inheritdoc cref="PendingCall.FailsFast"/>
    public bool FailsFast { get; init; }

    /// <inheritdoc cref="PendingCall.IsLibraryRequest"/>
    public bool IsLibraryRequest { get; init; }

    /// <summary>The state of the target. Null until the call has one of the <see cref="MessagingOptions.MaxPending"/> slots.</summary>
    public LegacyPeer? Peer { get; set; }

    /// <summary>The call's node in the queue in which it last waited, for a slot or for a sequence number.</summary>
    public LinkedListNode<LegacyCall>? QueueNode { get; set; }

    /// <summary>The sequence number. It is 0 while the call waits.</summary>
    public ulong Sequence { get; set; }

    public int Attempts { get; private set; }

    /// <summary>The number of attempts that are known not to have reached the network.</summary>
    public int Failures { get; private set; }

    public Task<Answer> Outcome => _outcome.Task;

    public bool HasEnded => Outcome.IsCompleted;

    public bool HasTimedOut => Elapsed >= timeout;

    public bool IsRetryDue => Elapsed >= _retryAt;

    public Answer TimeoutAnswer
    {
        get
        {
            if (Peer is null)
            {
                return Answer.NoSlotWithin(timeout);
            }

            var wasNeverSent = Attempts > 0 && Failures >= Attempts && !_wasReturned;
            return wasNeverSent ? Answer.NoConnectionWithin(timeout) : Answer.NoneWithin(timeout);
        }
    }

    private TimeSpan Elapsed => time.Since(_started);

    public void StartTimer(Action onDue) => _timer = time.CreateTimer(_ => onDue(), null, timeout, Timeout.InfiniteTimeSpan);

    public void OnAttempt()
    {
        Attempts++;
        RetryAfter(RetrySchedule.AfterNoAnswer(Attempts, body.Length, timeout));
    }

    /// <summary>Records that an attempt did not reach the network. The next attempt follows soon, because no answer can arrive.</summary>
    public void OnFailure(bool wasReturned)
    {
        Failures++;
        _wasReturned |= wasReturned;
        RetryAfter(RetrySchedule.AfterFailure(Attempts));
    }

    /// <summary>Sets the timer to the next retry, or to the timeout if that comes first.</summary>
    public void Arm() => _timer!.FireAfter((_retryAt < timeout ? _retryAt : timeout) - Elapsed);

    /// <summary>Reports the outcome to the caller, which continues on another thread.</summary>
    public void End(in Answer answer)
    {
        _timer?.Dispose();
        QueueNode?.List?.Remove(QueueNode);
        _outcome.SetResult(answer);
    }

    private void RetryAfter(TimeSpan delay)
    {
        _retryAt = Elapsed + delay;
        Arm();
    }
}
