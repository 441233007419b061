using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>A call: an outgoing message or request that awaits its outcome.</summary>
internal abstract class PendingCall : DeadlineQueueNode
{
    public abstract MessageMode Mode { get; }

    /// <summary>The sequence number of the call's first message. It is 0 while the call is waiting to start.</summary>
    public ulong Number { get; set; }

    /// <summary>The number of consecutive messages that the call covers. Only messages sent with <c>TryPost</c> share a call.</summary>
    public int Length { get; set; } = 1;

    /// <summary>The number of the call's messages that have no answer yet. Each counts towards <see cref="MessagingOptions.MaxPending"/>.</summary>
    public int Unanswered { get; set; } = 1;

    public TimeSpan Timeout { get; set; }

    /// <summary>The kind to which <see cref="PendingCallQuota"/> charges the call.</summary>
    public CallKind Kind { get; set; }

    /// <summary>The bytes that were charged, or 0.</summary>
    public int Charge { get; set; }

    /// <inheritdoc cref="Envelope.IsImpatient"/>
    public bool IsImpatient { get; set; }

    /// <inheritdoc cref="SendOptions.MovesOn"/>
    public bool MovesOn { get; set; }

    /// <summary>Whether the call has passed <see cref="LaneCalls.HasRoomToPost"/>, which allows a fuller lane.</summary>
    public bool IsPosted { get; set; }

    /// <summary>Whether the call fails after a few failed attempts to connect, because its sender can try another target.</summary>
    public bool FailsFast { get; set; }

    /// <summary>The opposite of <see cref="SendOptions.WaitsForSilentSilos"/>.</summary>
    public bool EndsAtSilence { get; set; }

    /// <summary>Whether this is one of the library's own requests, which the message metrics do not count.</summary>
    public bool IsLibraryRequest { get; init; }

    /// <summary>The token that cancelled the call.</summary>
    public CancellationToken CancelledBy { get; set; }

    /// <summary>The call's node in the list of calls that are waiting to start, or null.</summary>
    public LinkedListNode<WaitingCall>? WaitingNode { get; set; }

    /// <summary>Reports the outcome to the caller, which continues on another thread. The host calls it once, without a lock.</summary>
    public abstract void End(in Answer answer);
}

/// <summary>
/// Consecutive posted messages in one frame. With a separate object for each message, the posting thread and the thread that reads answers would move an
/// object between cores for every message.
/// </summary>
internal sealed class PostedCall : PendingCall
{
    public override MessageMode Mode => MessageMode.Reliable;

    public override void End(in Answer answer)
    {
        // The sender does not learn the outcome.
    }
}
