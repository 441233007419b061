using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The call of a <see cref="FanOut"/> to one of its targets.</summary>
internal sealed class TargetCall(FanOut owner, TargetCall? next) : PendingCall
{
    public override MessageMode Mode => MessageMode.Reliable;

    public FanOut Owner => owner;

    /// <summary>The call to the next target, or null.</summary>
    public TargetCall? Next => next;

    /// <summary>Null if the message does not travel on a lane.</summary>
    public LanePeer? Peer { get; private set; }

    /// <summary>The outcome, once the call has ended.</summary>
    public SendResult? Result { get; private set; }

    public void Begin(LanePeer peer, in LaneMessage message, SendOptions options, Instant now)
    {
        Peer = peer;
        Timeout = options.Timeout;
        FailsFast = options.FailsFast;
        EndsAtSilence = !options.WaitsForSilentSilos;
        IsImpatient = options.IsImpatient;
        MovesOn = options.MovesOn;
        IsPosted = options.IsPosted;
        peer.Begin(this, message, options.WhenFull, now);
    }

    /// <summary>Ends the call with the outcome of a message that does not travel on a lane.</summary>
    public async Task FollowAsync(ValueTask<SendResult> sending)
    {
        SendResult? result = null;
        Exception? error = null;
        try
        {
            result = await sending.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e;
        }

        End(result, error);
    }

    public override void End(in Answer answer) =>
        End(Peer!.ToResult(answer), CancelledBy.IsCancellationRequested ? new OperationCanceledException(CancelledBy) : null);

    public void End(SendResult? result, Exception? error = null)
    {
        Result = result;
        owner.OnCallEnded(error);
    }
}
