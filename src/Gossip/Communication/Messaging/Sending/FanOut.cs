using System.Runtime.CompilerServices;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// A message to any number of nodes, this one included. It has a <see cref="TargetCall"/> for each, and its caller resumes once, after the last outcome.
/// </summary>
internal abstract class FanOut : IOrderedWorkItem
{
    private readonly OrderedWorkQueue _callers;
    private CancellationTokenRegistration _cancellation;
    private Exception? _error;
    private int _open;

    protected FanOut(OrderedWorkQueue callers, int targets)
    {
        _callers = callers;
        _open = targets + 1; // one more, until EndSending
        First = new TargetCall(this, next: null);
        for (var i = 1; i < targets; i++)
        {
            First = new TargetCall(this, next: First);
        }
    }

    /// <summary>The head of the list of calls, which has one for each target.</summary>
    public TargetCall First { get; }

    /// <summary>Null unless a handler of this node must answer.</summary>
    public LocalCall? Own { get; set; }

    /// <inheritdoc cref="WriteCoalescer.OfCaller"/>
    public WriteCoalescer? Scheduled { get; init; }

    public void OnCallEnded(Exception? error)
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

    /// <summary>Called when all calls have begun. If they have all ended too, the call completes at once and needs no thread.</summary>
    protected void EndSending(CancellationToken cancellationToken)
    {
        _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((FanOut)state!).Cancel(token), this);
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

        Complete(First.Next is null ? First.Result : Combine(), error: null);
    }

    /// <summary>Returns true when nothing is left to wait for.</summary>
    private bool CountDown()
    {
        var open = Interlocked.Decrement(ref _open);
        if (open == 1)
        {
            Own?.WatchDeadline(); // the last call may be the own one, which has no lane to time it out
        }

        return open == 0;
    }

    private void Cancel(CancellationToken token)
    {
        Own?.Cancel(token);
        for (var call = First; call is not null; call = call.Next)
        {
            call.Peer?.Cancel(call, token);
        }
    }

    private SendResult Combine()
    {
        // Repeated sends mostly have the same outcomes. One of their peers keeps the last result, so that they allocate none.
        var provider = First.Peer ?? First.Next!.Peer;
        if (provider?.LastFanOutResult is { } last && HasOutcomesOf(last))
        {
            return last;
        }

        List<TargetResult> targets = [];
        for (var call = First; call is not null; call = call.Next)
        {
            targets.Add(call.Result!.Targets[0]);
        }

        var result = new SendResult([.. targets]);
        provider?.LastFanOutResult = result;
        return result;
    }

    private bool HasOutcomesOf(SendResult other)
    {
        TargetCall? call = First;
        foreach (ref readonly var target in other.Targets.AsSpan())
        {
            if (call is null || call.Result!.Targets[0] != target)
            {
                return false;
            }

            call = call.Next;
        }

        return call is null;
    }
}

/// <summary>A <see cref="FanOut"/> that converts the result and ends the measurement, because each further await would cost a state machine.</summary>
internal sealed class FanOut<TResult>(OrderedWorkQueue callers, int targets, Func<SendResult, TResult> convert) : FanOut(callers, targets)
{
    private AsyncTaskMethodBuilder<TResult> _completion; // unlike a TaskCompletionSource, it is no further object
    private CallMeasurement _measurement;

    /// <summary>Gets the task that the caller awaits. Call it once, when all calls have begun.</summary>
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
