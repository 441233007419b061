using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Decides when one suspected silo is reported to Orleans. Pure. Times count from this silo's turn. In each step, check the ports if the rule needs that, and
/// then the majority. See "Dead silos" in docs/internals/silos.md.
/// </summary>
/// <param name="timeouts">The times.</param>
/// <param name="turn">The place of this silo's pair among the reporters, from 0. Later ones check less often.</param>
internal sealed class DeathRule(DeathTimeouts timeouts, int turn)
{
    /// <summary>The time between two steps, and the timeout of the check for a majority.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of a connection attempt. It is longer on Windows, which repeats a refused attempt before it reports the refusal.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(OperatingSystem.IsWindows() ? 3 : 1);

    /// <summary>The first steps are shorter, because the proof can come just after another member's suspicion.</summary>
    private const int QuickSteps = 2;

    /// <summary>Each check of a paused silo stays in its backlog of connections, so checks become rare.</summary>
    private const int StepsPerCheck = 4;

    /// <summary>So many failed checks for a majority mean a partition, after which gossip can take a minute to find all live members again.</summary>
    private const int MaxStepsWithoutMajority = 3;

    /// <summary>The timeout after a direct proof. The check then only looks for a silo that has outlived its node. That takes a round trip.</summary>
    private static readonly TimeSpan TimeoutAfterProof = TimeSpan.FromMilliseconds(400);

    private readonly SilenceStopwatch _silence = new(timeouts.IgnoresPorts);
    private PortProbeResult _ports = PortProbeResult.None;
    private int _steps;

    /// <summary>The time from the beginning of this step to that of the next one. It doubles with each quick step, up to a whole step.</summary>
    public TimeSpan Pause => Step / (1 << Math.Max(0, QuickSteps - _steps));

    private bool Accepts => _ports is PortProbeResult.Accepting or PortProbeResult.Mixed;

    private bool ShowsLife => Accepts && !timeouts.IgnoresPorts;

    public static TimeSpan TimeoutOfPorts(in SuspectSnapshot seen) => seen.IsProofDirect ? TimeoutAfterProof : ConnectTimeout;

    /// <summary>Gets the report that the evidence allows at this moment.</summary>
    public DeathReport Decide(TimeSpan now, in SuspectSnapshot seen) => Evaluate(now, seen) switch
    {
        DeathReason.EndedAndUnlisted => DeathReport.Declaration,
        DeathReason.Ended => DeathReport.Vote,
        DeathReason.SilentAndUnlisted => DeathReport.Declaration,
        DeathReason.Silent => DeathReport.Vote,
        _ => DeathReport.None,
    };

    /// <summary>Finds the first row of the manual's table that applies.</summary>
    public DeathReason Evaluate(TimeSpan now, in SuspectSnapshot seen)
    {
        if (HasEnded(seen))
        {
            return seen.IsUnlisted ? DeathReason.EndedAndUnlisted : DeathReason.Ended;
        }

        if (!WatchesSilence(seen))
        {
            return DeathReason.LeftToOrleans;
        }

        if (ShowsLife)
        {
            return DeathReason.Accepting;
        }

        if (ReporterMayBeCutOff(seen))
        {
            return DeathReason.ReporterMayBeCutOff;
        }

        if (!seen.IsDead || !_silence.IsConfirmed(now))
        {
            return DeathReason.Unconfirmed;
        }

        var allowed = seen.IsUnlisted ? timeouts.OfUnlisted : timeouts.OfSilence;
        if (allowed is null || _silence.Total < allowed)
        {
            return DeathReason.Waiting;
        }

        return seen.IsUnlisted ? DeathReason.SilentAndUnlisted : DeathReason.Silent;
    }

    public bool NeedsPorts(in SuspectSnapshot seen)
    {
        var mayReport = seen.IsEndProven || seen.IsUnlisted || WatchesSilence(seen);
        var isDue = !Accepts || _steps <= QuickSteps || _steps % (StepsPerCheck * (turn + 1)) == 0;
        return mayReport && isDue;
    }

    public void OnPorts(PortProbeResult answer)
    {
        _ports = answer;
        if (ShowsLife)
        {
            _silence.OnSignOfLife();
        }
    }

    /// <summary>Whether this step counts as silence, provided that this silo reaches a majority.</summary>
    public bool IsSilence(in SuspectSnapshot seen)
    {
        if (HasEnded(seen) || !WatchesSilence(seen))
        {
            return false;
        }

        var isSilent = timeouts.IgnoresPorts ? seen.IsDead : !Accepts;
        return isSilent && !ReporterMayBeCutOff(seen);
    }

    /// <summary>Ends a step, and counts its silence.</summary>
    public void OnStep(TimeSpan now, in SuspectSnapshot seen, bool hasMajority)
    {
        if (IsSilence(seen))
        {
            _silence.OnSilentStep(now, hasMajority);
        }
        else
        {
            _silence.OnStepWithoutSilence(now);
        }

        _steps++;
    }

    /// <summary>
    /// Whether the process has ended. Its node could stop while the silo runs on, so no port may accept. A container takes its address with it, and refuses
    /// nothing. That looks like a cut, so it needs a proof that no device in between can cause.
    /// </summary>
    private bool HasEnded(in SuspectSnapshot seen) => _ports switch
    {
        PortProbeResult.Refusing => seen.IsEndProven || seen.Verdict == MemberVerdict.Ended,
        PortProbeResult.Silent => seen.IsProofDirect,
        _ => false,
    };

    private bool WatchesSilence(in SuspectSnapshot seen)
    {
        var canLeadToReport = timeouts.OfSilence is not null || timeouts.HasList || seen.IsUnlisted;
        return canLeadToReport && seen.MayReportSilence;
    }

    private bool ReporterMayBeCutOff(in SuspectSnapshot seen)
    {
        if (seen.IsUnlisted)
        {
            return false; // the platform's list holds on both sides of a partition
        }

        return timeouts.IgnoresPorts ? _silence.StepsWithoutMajority >= MaxStepsWithoutMajority : !seen.HearsOthers;
    }
}
