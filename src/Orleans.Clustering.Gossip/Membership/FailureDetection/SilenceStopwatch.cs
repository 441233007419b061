namespace Orleans.Clustering.Gossip;

/// <summary>Adds up a suspect's silence, step by step. It leaves out the steps in which this silo may have been paused or cut off. Pure.</summary>
/// <param name="ignoresPorts">Whether the ports are no evidence, so that their check needs no majority before it.</param>
internal sealed class SilenceStopwatch(bool ignoresPorts)
{
    /// <summary>A longer step shows that this silo was paused.</summary>
    private static readonly TimeSpan LongestStep = DeathRule.ConnectTimeout + (2 * DeathRule.Step);

    private Silence _lastStep = Silence.Counted; // the failed probe that caused the suspicion
    private TimeSpan _lastStepAt;

    /// <summary>What a step has shown of the suspect's silence.</summary>
    private enum Silence
    {
        None,

        /// <summary>This silo reached no majority or was paused, so the silence may be its own.</summary>
        Doubtful,

        /// <summary>This silo reached a majority only after it checked the ports, so that check may have run while this silo was cut off.</summary>
        Counted,

        /// <summary>This silo reached a majority both before and after it checked the ports.</summary>
        Confirmed,
    }

    public TimeSpan Total { get; private set; }

    /// <summary>Counts over the whole watch. A majority in between does not reset it.</summary>
    public int StepsWithoutMajority { get; private set; }

    /// <summary>Whether the last step has confirmed the silence. That holds only for the time of a step.</summary>
    public bool IsConfirmed(TimeSpan now) => _lastStep == Silence.Confirmed && now - _lastStepAt <= DeathRule.Step;

    public void OnSignOfLife() => Total = TimeSpan.Zero;

    public void OnStepWithoutSilence(TimeSpan now) => EndStep(now, Silence.None);

    public void OnSilentStep(TimeSpan now, bool hasMajority)
    {
        if (!hasMajority)
        {
            StepsWithoutMajority++;
            EndStep(now, Silence.Doubtful);
            return;
        }

        var elapsed = now - _lastStepAt;
        if (elapsed > LongestStep)
        {
            EndStep(now, Silence.Doubtful);
            return;
        }

        if (_lastStep != Silence.None)
        {
            Total += elapsed;
        }

        var hadMajority = _lastStep is Silence.Counted or Silence.Confirmed;
        EndStep(now, hadMajority || ignoresPorts ? Silence.Confirmed : Silence.Counted);
    }

    private void EndStep(TimeSpan now, Silence step)
    {
        _lastStep = step;
        _lastStepAt = now;
    }
}
