using System.Runtime.CompilerServices;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The call of a <see cref="JointSend"/> to one node.</summary>
internal class SendLeg : PendingCall
{
    public override MessageMode Mode => MessageMode.Reliable;

    public JointSend Whole { get; init; } = null!;

    /// <summary>Null if the message does not travel on a lane.</summary>
    public LanePeer? Peer { get; private set; }

    public SendLeg? Next { get; init; }

    /// <summary>The outcome, once the leg has ended.</summary>
    public SendResult? Result { get; private set; }

    public void Begin(LanePeer peer, in LaneMessage message, SendOptions options, long now)
    {
        Peer = peer;
        Timeout = options.Timeout;
        FailsFast = options.FailsFast;
        IsImpatient = options.IsImpatient;
        MovesOn = options.MovesOn;
        IsPosted = options.IsPosted;
        peer.Begin(this, message, options.WhenFull, now);
    }

    /// <summary>Ends the leg with the outcome of a message that does not travel on a lane.</summary>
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
        Whole.OnLegEnded(error);
    }
}

/// <summary>
/// A message to any number of nodes, this one included, as one pending call: its caller resumes once, after the last outcome. It is also its own first
/// leg, so a message to one node needs no second object.
/// </summary>
internal abstract class JointSend : SendLeg, IChainedWork
{
    private readonly WorkChain _callers;
    private CancellationTokenRegistration _cancellation;
    private Exception? _error;
    private int _open;

    protected JointSend(WorkChain callers, int legs)
    {
        Whole = this;
        _callers = callers;
        _open = legs + 1; // one more, until EndSending
        for (var i = 1; i < legs; i++)
        {
            Next = new SendLeg { Whole = this, Next = Next };
        }
    }

    /// <summary>The head of the list of legs, which has one for each recipient.</summary>
    public SendLeg FirstLeg => this;

    /// <summary>Null unless a handler of this node must answer.</summary>
    public OwnLeg? Own { get; set; }

    /// <inheritdoc cref="ScheduledCallers.OfCaller"/>
    public ScheduledCallers? Scheduled { get; init; }

    public void OnLegEnded(Exception? error)
    {
        if (error is not null)
        {
            _error = error;
        }

        if (CountDown())
        {
            _callers.Add(this);
        }
    }

    public int Run()
    {
        Scheduled?.OnResuming(hasCompany: _callers.HasWaiting);
        Finish();
        return 1;
    }

    /// <summary>Completes the caller's task with a result or an error. Never throws.</summary>
    protected abstract void Complete(SendResult? result, Exception? error);

    /// <summary>Called when all legs have begun. If they have all ended too, the call completes at once and needs no thread.</summary>
    protected void EndSending(CancellationToken cancellationToken)
    {
        _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((JointSend)state!).Cancel(token), this);
        if (CountDown())
        {
            Finish();
        }
    }

    private void Finish()
    {
        _cancellation.Unregister();
        if (_error is { } error)
        {
            Complete(result: null, error);
            return;
        }

        Complete(Next is null ? Result : Combine(), error: null);
    }

    /// <summary>Returns true when nothing is left to wait for.</summary>
    private bool CountDown()
    {
        var open = Interlocked.Decrement(ref _open);
        if (open == 1)
        {
            Own?.WatchDeadline(); // the last leg may be the own one, which has no lane to time it out
        }

        return open == 0;
    }

    private void Cancel(CancellationToken token)
    {
        Own?.Cancel(token);
        for (SendLeg? leg = FirstLeg; leg is not null; leg = leg.Next)
        {
            leg.Peer?.Cancel(leg, token);
        }
    }

    private SendResult Combine()
    {
        // Repeated sends mostly have the same outcomes. One of their peers keeps the last result, so that they allocate none.
        var keeper = Peer ?? Next!.Peer;
        if (keeper?.LastJointResult is { } last && HasOutcomesOf(last))
        {
            return last;
        }

        List<TargetResult> targets = [];
        for (SendLeg? leg = FirstLeg; leg is not null; leg = leg.Next)
        {
            targets.Add(leg.Result!.Targets[0]);
        }

        var result = new SendResult([.. targets]);
        keeper?.LastJointResult = result;
        return result;
    }

    private bool HasOutcomesOf(SendResult other)
    {
        SendLeg? leg = FirstLeg;
        foreach (ref readonly var target in other.Targets.AsSpan())
        {
            if (leg is null || leg.Result!.Targets[0] != target)
            {
                return false;
            }

            leg = leg.Next;
        }

        return leg is null;
    }
}

/// <summary>A <see cref="JointSend"/> that converts the result and ends the measurement, because each further await would cost a state machine.</summary>
internal sealed class JointSend<TResult>(WorkChain callers, int legs, Func<SendResult, TResult> convert) : JointSend(callers, legs)
{
    private AsyncTaskMethodBuilder<TResult> _completion; // unlike a TaskCompletionSource, it is no further object
    private CallMeasurement _measurement;

    /// <summary>Gets the task that the caller awaits. Call it once, when all legs have begun.</summary>
    public Task<TResult> WaitAsync(in CallMeasurement measurement, CancellationToken cancellationToken)
    {
        _measurement = measurement;
        var task = _completion.Task;
        EndSending(cancellationToken);
        return task;
    }

    protected override void Complete(SendResult? result, Exception? error)
    {
        try
        {
            _measurement.End(error?.GetType().FullName ?? result!.FirstFailure?.Outcome.ToString());
        }
        catch (Exception e)
        {
            error = e; // thrown by a listener for metrics
        }

        if (error is null)
        {
            _completion.SetResult(convert(result!));
        }
        else
        {
            _completion.SetException(error);
        }
    }
}
