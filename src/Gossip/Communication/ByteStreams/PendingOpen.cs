using Gossip.Messaging;

namespace Gossip.ByteStreams;

/// <summary>
/// A pending request to open a stream. It is completed by the other side's answer, a timeout, cancellation, or the loss of the other node. If these
/// race, the first to call <see cref="TryClaim"/> wins.
/// </summary>
internal sealed class PendingOpen(NodeInstance target, StreamParameters parameters, StreamSlot slot)
{
    private int _claimed;
    private int _failures;

    public NodeInstance Target => target;

    public StreamParameters Parameters => parameters;

    public StreamSlot Slot => slot;

    /// <summary>The packet that opens the stream. It is kept for retries, in case sending fails.</summary>
    public byte[] Packet { get; init; } = [];

    public TaskCompletionSource<GossipStream> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsClaimed => Volatile.Read(ref _claimed) != 0;

    /// <summary>Whether the latest attempt to send the packet failed.</summary>
    public bool HasSendFailed { get; private set; }

    public bool TryClaim() => Interlocked.Exchange(ref _claimed, 1) == 0;

    /// <summary>Fails the request and releases its slot, unless the request has already been claimed.</summary>
    public void Fail(Exception error)
    {
        if (TryClaim())
        {
            slot.Release();
            Done.TrySetException(error);
        }
    }

    public void OnSending() => HasSendFailed = false;

    /// <summary>Records that the packet could not be sent.</summary>
    /// <returns>The time to wait before it is sent again.</returns>
    public TimeSpan OnSendFailed()
    {
        HasSendFailed = true;
        return RetrySchedule.AfterFailure(Interlocked.Increment(ref _failures));
    }
}
