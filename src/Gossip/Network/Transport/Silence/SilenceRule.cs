namespace Gossip.Transport;

internal enum SilenceStep
{
    Wait,

    /// <summary>Send a question on the silent connection, because its last frame may need no answer.</summary>
    Ask,

    /// <summary>Send the question on a new connection, the trial.</summary>
    DialTrial,
    Replace,
    Close,
}

internal enum SilenceProbeState
{
    /// <summary>No trial was dialled, or it has failed.</summary>
    None,
    Unanswered,
    Answered,
}

/// <summary>
/// Decides what to do about a connection on which this node has sent, and has received nothing since. Only an answer on a new connection shows that the fault
/// is the connection's: a paused or unreachable peer gives none. Ticks are counted, so that a pause of this node is no silence. Pure.
/// </summary>
/// <remarks>A replacement takes 1.2 s. A cache lease must outlast one replacement, and a write through the coordinator must outlast two.</remarks>
internal sealed class SilenceRule
{
    /// <summary>The silence before the first tick. Nearly all answers are quicker.</summary>
    public static readonly TimeSpan Threshold = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    /// <summary>Leaves TCP the time for one retransmission.</summary>
    private const int TicksForAnswer = 3;

    private const int TicksBetweenTrials = 20;

    /// <summary>Half a minute, for which the streams on a replaced connection may still recover.</summary>
    private const int TicksUntilClose = 300;

    private State _state = State.Unasked;
    private long _ticks;
    private long _dueAt;

    private enum State
    {
        Unasked,
        Asked,
        Overtaken,
        Replaced,
    }

    public SilenceStep OnTick(SilenceProbeState trial)
    {
        _ticks++;
        var isDue = _ticks >= _dueAt;
        return (_state, trial) switch
        {
            (State.Unasked, _) => Enter(State.Asked, TicksForAnswer, SilenceStep.Ask),
            (State.Asked, SilenceProbeState.None) when isDue => Enter(State.Asked, TicksBetweenTrials, SilenceStep.DialTrial),
            (State.Asked, SilenceProbeState.Answered) => Enter(State.Overtaken, TicksForAnswer, SilenceStep.Wait),

            // TCP doubles its intervals, so after an outage it can stay silent for as long again.
            (State.Overtaken, _) when isDue => Enter(State.Replaced, TicksUntilClose + _ticks, SilenceStep.Replace),
            (State.Replaced, _) when isDue => SilenceStep.Close,
            _ => SilenceStep.Wait,
        };
    }

    private SilenceStep Enter(State state, long ticks, SilenceStep step)
    {
        _state = state;
        _dueAt = _ticks + ticks;
        return step;
    }
}
