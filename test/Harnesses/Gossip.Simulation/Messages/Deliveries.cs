namespace Gossip.Simulation.Messages;

/// <summary>The progress of one message at one generation of a node.</summary>
internal enum Progress
{
    None,
    Begun,
    Ended,
    Thrown,
}

/// <summary>
/// Records all messages, their handlers and their outcomes. It reports a violation when a message is handled twice or out of order, and when a sender
/// gets a wrong outcome, or none in time.
/// </summary>
internal sealed class Deliveries(Func<TimeSpan> now)
{
    public const string Once = "handled-once";
    public const string Order = "in-order";
    public const string Truth = "true-outcome";
    public const string Outcome = "outcome-in-time";

    /// <summary>The additional time for an outcome. Timers of one moment fire one after the other, and each step of a send has its own.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<(long Message, NodeInstance At, string? Part), Progress> _progress = [];
    private readonly Dictionary<(NodeInstance From, NodeInstance At), long> _latest = [];
    private readonly HashSet<(long Message, NodeInstance At, string? Part)> _denied = [];
    private readonly Dictionary<long, (string What, TimeSpan Latest)> _unfinished = [];
    private long _last;

    /// <summary>
    /// The first violation, or null. It is not thrown at once, because it may be found inside a handler, whose exceptions go to the sender.
    /// </summary>
    public ViolationException? Violation { get; private set; }

    /// <summary>The number of sends without an outcome.</summary>
    public int Unfinished => _unfinished.Count;

    /// <summary>Records that a message is sent. Returns its number, which is higher than all earlier ones.</summary>
    public long Begin(string what, TimeSpan timeout)
    {
        _unfinished.Add(++_last, ($"{what} for {timeout.TotalSeconds:F3} s", now() + timeout + Slack));
        return _last;
    }

    /// <summary>Records that a handler is called. The part is the subscription or queue group that gets the message.</summary>
    public void OnBegun(long message, NodeInstance at, string? part = null)
    {
        if (!_progress.TryAdd((message, at, part), Progress.Begun))
        {
            Break(Once, $"{at} handles message {message} again{(part is null ? "" : $" for {part}")}");
        }

        if (_denied.Contains((message, at, part)))
        {
            Break(Truth, $"{at} handles message {message}, although its sender got the outcome that it was not handled there");
        }
    }

    /// <summary>Checks the order of the messages of a handler with an ordering.</summary>
    public void OnInOrder(long message, NodeInstance from, NodeInstance at)
    {
        if (_latest.GetValueOrDefault((from, at)) > message)
        {
            Break(Order, $"{at} handles message {message} of {from} after {_latest[(from, at)]}");
        }

        _latest[(from, at)] = message;
    }

    public void OnEnded(long message, NodeInstance at, bool thrown, string? part = null) =>
        _progress[(message, at, part)] = thrown ? Progress.Thrown : Progress.Ended;

    /// <summary>Records the outcome of a message at one target that the sender got.</summary>
    public void OnOutcome(long message, NodeInstance at, SendOutcome outcome, string? error, string? part = null)
    {
        var progress = _progress.GetValueOrDefault((message, at, part));
        var isTrue = outcome switch
        {
            SendOutcome.Handled => progress == Progress.Ended,
            SendOutcome.Failed => progress == Progress.Thrown,
            SendOutcome.NoHandler or SendOutcome.Refused or SendOutcome.Unreachable => progress == Progress.None,
            _ => true, // these outcomes leave open whether the message was handled
        };
        if (!isTrue)
        {
            Break(Truth, $"the sender of message {message} gets the outcome {outcome} ({error}) from {at}, where its progress is {progress}");
        }

        if (outcome is SendOutcome.NoHandler or SendOutcome.Refused or SendOutcome.Unreachable)
        {
            _denied.Add((message, at, part));
        }
    }

    /// <summary>Records that the call that sent a message has ended.</summary>
    public void End(long message)
    {
        if (_unfinished.Remove(message, out var send) && now() > send.Latest)
        {
            Break(Outcome, $"the outcome of message {message}, {send.What}, came {(now() - send.Latest).TotalSeconds:F3} s too late");
        }
    }

    /// <summary>Checks that each send has an outcome when its timeout has passed.</summary>
    public void DemandOutcomes()
    {
        foreach (var (message, (what, latest)) in _unfinished)
        {
            if (now() > latest)
            {
                Break(Outcome, $"message {message}, {what}, has no outcome after its timeout");
            }
        }
    }

    public void Break(string rule, string message) => Violation ??= new ViolationException(rule, $"at {now().TotalSeconds:F6} s {message}");
}
