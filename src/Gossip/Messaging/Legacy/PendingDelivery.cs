namespace Gossip.Messaging;

/// <summary>
/// A delivery: a reliable message or a request to one target, in the format of version 0.1. It ends when its outcome is known. Its state is guarded by the lock
/// of <see cref="PendingDeliveries"/>.
/// </summary>
internal abstract class PendingDelivery(NodeInstance target, SequenceSpace space, ReadOnlyMemory<byte> body, TimeSpan timeout, bool failsFast)
{
    /// <summary>
    /// The number of failed attempts after which a delivery can end early (see <see cref="ShouldFailFast"/>). These attempts take a few tenths of a second,
    /// which is enough time to replace a broken connection.
    /// </summary>
    private const int FailFastAttempts = 4;

    public NodeInstance Target { get; } = target;

    public SequenceSpace Space { get; } = space;

    public TimeSpan Timeout { get; } = timeout;

    /// <summary>Whether this is one of the library's own requests, which the message metrics do not count.</summary>
    public bool IsLibraryRequest { get; init; }

    /// <summary>
    /// The encoded message. Empty after the end of the delivery, so that <see cref="DueQueue"/> does not keep large messages in memory.
    /// </summary>
    public ReadOnlyMemory<byte> Body { get; private set; } = body;

    /// <summary>The peer that assigns the sequence number. Null until the delivery starts.</summary>
    public OutgoingPeer? Peer { get; set; }

    /// <summary>The sequence number. It is 0 until the target's duplicate-detection window has room for the message.</summary>
    public ulong Sequence { get; set; }

    public DeliveryAddress Address => new(Target, Sequence);

    public TimeSpan Deadline { get; set; }

    /// <summary>The time at which the message is next retried, or times out.</summary>
    public TimeSpan Due { get; set; }

    /// <summary>The previous delivery in the linked list of <see cref="DueQueue"/>.</summary>
    public PendingDelivery? Previous { get; set; }

    /// <summary>The next delivery in the linked list of <see cref="DueQueue"/>.</summary>
    public PendingDelivery? Next { get; set; }

    public bool IsInLinkedList { get; set; }

    public int Attempts { get; set; }

    /// <summary>The number of attempts that are known not to have reached the network.</summary>
    public int Failures { get; set; }

    /// <summary>The delivery's node in the <see cref="OverflowQueue"/>. Null when the delivery is not in that queue.</summary>
    public LinkedListNode<PendingDelivery>? OverflowNode { get; set; }

    /// <summary>Whether the delivery should fail before its timeout, because no attempt reached the network and its sender can try another target.</summary>
    public bool ShouldFailFast => failsFast && Attempts >= FailFastAttempts && Failures >= Attempts;

    public bool HasEnded { get; private set; }

    /// <summary>The token with which the caller cancelled the delivery.</summary>
    public CancellationToken CancelledBy { get; set; }

    public void End(in Answer answer)
    {
        if (!HasEnded)
        {
            MarkEnded();
            ReportResult(answer);
        }
    }

    /// <summary>Marks the delivery as ended. The caller must then call <see cref="ReportResult"/> once, and may do so without the lock.</summary>
    public void MarkEnded()
    {
        HasEnded = true;
        Body = default;
    }

    /// <summary>Reports the result to the waiting caller, which continues on another thread.</summary>
    public abstract void ReportResult(in Answer answer);
}

/// <summary>A request that waits for its reply.</summary>
internal sealed class PendingRequest(NodeInstance target, ReadOnlyMemory<byte> body, TimeSpan timeout)
    : PendingDelivery(target, SequenceSpace.Request, body, timeout, failsFast: false)
{
    private readonly TaskCompletionSource<Answer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<Answer> Completion => _answer.Task;

    public override void ReportResult(in Answer answer) => _answer.TrySetResult(answer);
}
