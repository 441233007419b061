using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Refuses the waiting messages that have too little time left. A slow handler gets to them late, and one that hangs never does. Thread-safe.
/// </summary>
internal sealed class QueueSweeper
{
    private readonly TimeSpan _period;
    private readonly HandlerDispatcher _dispatcher;
    private readonly HandlerInvocation _invocation;
    private readonly TimeProvider _time;
    private readonly ITimer _timer; // needs no disposal: it is set only while messages wait, and a stop removes those
    private bool _isPlanned;

    public QueueSweeper(TimeSpan period, HandlerDispatcher dispatcher, HandlerInvocation invocation, TimeProvider time)
    {
        _period = period;
        _dispatcher = dispatcher;
        _invocation = invocation;
        _time = time;
        _timer = time.CreateTimer(static sweeper => ((QueueSweeper)sweeper!).Sweep(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called after messages were queued.</summary>
    public void Plan()
    {
        if (_dispatcher.Waiting > 0 && _period != Timeout.InfiniteTimeSpan && !Interlocked.Exchange(ref _isPlanned, true))
        {
            _timer.Change(_period, Timeout.InfiniteTimeSpan);
        }
    }

    private void Sweep()
    {
        var now = _time.GetInstant();
        HashSet<AnswerPath?> outlets = [];
        foreach (var message in _dispatcher.Sweep(now))
        {
            _invocation.RefuseLate(message, now);
            outlets.Add(message.Answers?.Outlet);
        }

        foreach (var outlet in outlets)
        {
            outlet?.Send(mayDefer: false);
        }

        Interlocked.Exchange(ref _isPlanned, false); // a full fence: either this thread sees a new message, or that message's thread plans
        Plan();
    }
}
