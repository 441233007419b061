using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>What a silo's ports answer to a connection attempt.</summary>
internal enum PortAnswer
{
    /// <summary>No port accepts, and not all refuse: the host is lost or cut off.</summary>
    None,

    /// <summary>Only one port accepts. So the process exists, and a firewall may be in the way.</summary>
    Mixed,

    /// <summary>All ports accept.</summary>
    Accepting,

    /// <summary>All ports refuse.</summary>
    Refusing,
}

internal enum DeathReport
{
    None,

    /// <summary>One of the votes that Orleans needs.</summary>
    Vote,

    /// <summary>This silo's word is enough.</summary>
    Declaration,
}

/// <summary>How long a silo may stay silent before it is reported.</summary>
/// <param name="OfSilence">The time without further evidence, or null if such silence is left to Orleans.</param>
/// <param name="OfUnlisted">The time if the platform has deleted the silo. It may still run, and must have time to stop.</param>
internal sealed record Patience(TimeSpan? OfSilence, TimeSpan OfUnlisted)
{
    /// <summary>Whether the application has set its own time, which counts while gossip calls the silo dead, whatever its ports do.</summary>
    public bool IgnoresPorts { get; init; }

    public bool NeedsNoVotes { get; init; }

    /// <summary>Whether the platform lists all nodes. The silence before a silo leaves that list then counts towards <see cref="OfUnlisted"/>.</summary>
    public bool HasList { get; init; }
}

/// <summary>What this node knows of a suspect at one moment.</summary>
/// <param name="Verdict">Its verdict.</param>
/// <param name="IsDead">Whether gossip has declared it dead.</param>
/// <param name="MayReportSilence">Whether the options allow a report for silence.</param>
/// <param name="HearsOthers">Whether any other member is running. Otherwise the fault may be this node's own.</param>
internal readonly record struct Sighting(MemberVerdict Verdict, bool IsDead, bool MayReportSilence, bool HearsOthers)
{
    public bool IsUnlisted => Verdict is MemberVerdict.Unlisted or MemberVerdict.Ended;

    /// <inheritdoc cref="global::Gossip.ClusterMember.IsEndProven"/>
    public bool IsEndProven { get; init; }
}

/// <summary>
/// Decides when one suspected silo is reported to Orleans. Pure. Times count from the suspicion. In each step, check the ports if the rule needs that, and then
/// the majority. See "Dead silos" in docs/internals/silos.md.
/// </summary>
/// <param name="patience">The times.</param>
/// <param name="turn">The place of this silo among the reporters, from 0. Later ones check less often.</param>
internal sealed class DeathRule(Patience patience, int turn)
{
    /// <summary>The time between two steps, and the timeout of the check for a majority.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of a connection attempt. It is longer on Windows, which repeats a refused attempt before it reports the refusal.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(OperatingSystem.IsWindows() ? 3 : 1);

    /// <summary>The first steps are shorter, because the proof can come just after another member's suspicion.</summary>
    private const int QuickSteps = 2;

    /// <summary>Each check of a paused silo stays in its backlog of connections, so checks become rare.</summary>
    private const int StepsPerCheck = 4;

    /// <summary>More failed checks for a majority mean a partition, after which gossip can take a minute to find all living members again.</summary>
    private const int MaxFailures = 3;

    private PortAnswer _ports = PortAnswer.None;
    private Silence _lastStep = Silence.Counted; // the failed probe that caused the suspicion
    private TimeSpan _stepAt;
    private TimeSpan _silence;
    private int _steps;
    private int _failures;

    /// <summary>What a step has shown of the suspect's silence.</summary>
    private enum Silence
    {
        None,

        /// <summary>This silo reached no majority or was paused, so the silence may be its own.</summary>
        Doubtful,

        Counted,

        /// <summary>This silo reached a majority both before and after it checked the ports.</summary>
        Confirmed,
    }

    /// <summary>The time from the beginning of this step to that of the next one.</summary>
    public TimeSpan Pause => Step / (1 << Math.Max(0, QuickSteps - _steps));

    private bool Accepts => _ports is PortAnswer.Accepting or PortAnswer.Mixed;

    public bool NeedsPorts(in Sighting seen)
    {
        var mayReport = seen.IsEndProven || seen.IsUnlisted || WatchesSilence(seen);
        var isDue = !Accepts || _steps <= QuickSteps || _steps % (StepsPerCheck * (turn + 1)) == 0;
        return mayReport && isDue;
    }

    public void OnPorts(PortAnswer answer)
    {
        _ports = answer;
        if (Accepts && !patience.IgnoresPorts)
        {
            _silence = TimeSpan.Zero;
        }
    }

    /// <summary>Whether the process has ended. Its node could stop while the silo runs on, so the silo's port must refuse too.</summary>
    public bool HasEnded(in Sighting seen) => _ports == PortAnswer.Refusing && (seen.IsEndProven || seen.Verdict == MemberVerdict.Ended);

    /// <summary>Whether this step counts as silence, provided that this silo reaches a majority.</summary>
    public bool IsSilence(in Sighting seen)
    {
        if (!WatchesSilence(seen) || HasEnded(seen))
        {
            return false;
        }

        if (patience.IgnoresPorts)
        {
            return seen.IsDead && (_failures < MaxFailures || seen.IsUnlisted);
        }

        return !Accepts && (seen.HearsOthers || seen.IsUnlisted);
    }

    /// <summary>Ends a step, and counts its silence.</summary>
    public void OnStep(TimeSpan now, in Sighting seen, bool hasMajority)
    {
        var elapsed = now - _stepAt;
        var step = IsSilence(seen) ? Weigh(elapsed, hasMajority) : Silence.None;
        var counts = step is Silence.Counted or Silence.Confirmed;
        if (counts && _lastStep != Silence.None)
        {
            _silence += elapsed;
        }

        if (step == Silence.Doubtful && !hasMajority)
        {
            _failures++;
        }

        _lastStep = step;
        _stepAt = now;
        _steps++;
    }

    /// <summary>Gets the report that the evidence allows at this moment. An end stays true, but a silence counts only for the time of a step.</summary>
    public DeathReport Decide(TimeSpan now, in Sighting seen)
    {
        if (HasEnded(seen))
        {
            return seen.IsUnlisted ? DeathReport.Declaration : DeathReport.Vote;
        }

        var isFresh = _lastStep == Silence.Confirmed && now - _stepAt <= Step;
        if (!isFresh || !seen.IsDead || !IsSilence(seen))
        {
            return DeathReport.None;
        }

        if (seen.IsUnlisted)
        {
            return _silence >= patience.OfUnlisted ? DeathReport.Declaration : DeathReport.None;
        }

        if (patience.OfSilence is { } allowed && _silence >= allowed)
        {
            return patience.NeedsNoVotes ? DeathReport.Declaration : DeathReport.Vote;
        }

        return DeathReport.None;
    }

    private bool WatchesSilence(in Sighting seen)
    {
        var canLeadToReport = patience.OfSilence is not null || patience.HasList || seen.IsUnlisted;
        return canLeadToReport && seen.MayReportSilence;
    }

    private Silence Weigh(TimeSpan elapsed, bool hasMajority)
    {
        var wasPaused = elapsed > ConnectTimeout + (2 * Step);
        if (wasPaused || !hasMajority)
        {
            return Silence.Doubtful;
        }

        var hadMajority = _lastStep is Silence.Counted or Silence.Confirmed;
        return hadMajority || patience.IgnoresPorts ? Silence.Confirmed : Silence.Counted;
    }
}
