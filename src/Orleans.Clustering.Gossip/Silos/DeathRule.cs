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
/// <param name="OfSilence">The time without further evidence.</param>
/// <param name="OfUnlisted">The time if the platform has deleted the silo. It may still run, and must have time to stop.</param>
internal sealed record Patience(TimeSpan OfSilence, TimeSpan OfUnlisted)
{
    /// <summary>Whether the application has set its own time, which counts while gossip calls the silo dead, whatever its ports do.</summary>
    public bool IgnoresPorts { get; init; }

    public bool NeedsNoVotes { get; init; }
}

/// <summary>What this node knows of a suspect at one moment.</summary>
/// <param name="Verdict">Its verdict.</param>
/// <param name="IsDead">Whether gossip has declared it dead.</param>
/// <param name="MayReportSilence">Whether the options allow a report for silence.</param>
/// <param name="HearsOthers">Whether any other member is running. Otherwise the fault may be this node's own.</param>
internal readonly record struct Sighting(MemberVerdict Verdict, bool IsDead, bool MayReportSilence, bool HearsOthers)
{
    public bool IsUnlisted => Verdict is MemberVerdict.Unlisted or MemberVerdict.Ended;

    /// <summary>The same after a refusal, from a member without a sign of life.</summary>
    public Sighting Refused => this with { Verdict = IsUnlisted ? MemberVerdict.Ended : MemberVerdict.Refusing };
}

/// <summary>
/// Decides when one suspected silo is reported to Orleans: at once on evidence of its end, and otherwise after the time that Orleans gives it. Pure. Times
/// count from the suspicion. In each step, check the ports if the rule needs that, and then the majority. See "Dead silos" in docs/internals/silos.md.
/// </summary>
/// <param name="patience">The times.</param>
/// <param name="turn">The place of this silo among the reporters, from 0. Later ones check less often.</param>
internal sealed class DeathRule(Patience patience, int turn)
{
    /// <summary>The time between two steps, and the timeout of the check for a majority.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>The timeout of a connection attempt. It is longer on Windows, which repeats a refused attempt before it reports the refusal.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(OperatingSystem.IsWindows() ? 3 : 1);

    /// <summary>The first steps are shorter, so that a report which Orleans has dropped is soon repeated.</summary>
    private const int QuickSteps = 2;

    /// <summary>Each check of a paused silo stays in its backlog of connections, so checks become rare.</summary>
    private const int StepsPerCheck = 4;

    /// <summary>More failed checks for a majority mean a partition, after which gossip can take a minute to find all living members again.</summary>
    private const int MaxFailures = 3;

    private TimeSpan _stepAt, _silence;
    private bool _accepts, _wasOpen, _hasEnded;
    private bool _wasSilent = true, _hadMajority = true;
    private int _steps, _failures;

    /// <summary>The time from the beginning of this step to that of the next one.</summary>
    public TimeSpan Pause => Step / (1 << Math.Max(0, QuickSteps - _steps));

    public bool NeedsPorts => !(_accepts || _hasEnded) || _steps <= QuickSteps || _steps % (StepsPerCheck * (turn + 1)) == 0;

    /// <summary>Takes the answer of the ports. Ports that close during the silence show an end too, because a firewall would have refused all along.</summary>
    public DeathReport OnPorts(PortAnswer answer, in Sighting seen)
    {
        (_accepts, _wasOpen) = (answer is PortAnswer.Accepting or PortAnswer.Mixed, _wasOpen || answer == PortAnswer.Accepting);
        _silence = _accepts && !patience.IgnoresPorts ? TimeSpan.Zero : _silence;
        _hasEnded = answer == PortAnswer.Refusing && (_wasOpen || seen.Verdict is MemberVerdict.Refusing or MemberVerdict.Ended);
        return !_hasEnded ? DeathReport.None : seen.IsUnlisted ? DeathReport.Declaration : DeathReport.Vote;
    }

    /// <summary>Whether this step counts as silence, provided that this silo reaches a majority.</summary>
    public bool IsSilence(in Sighting seen) => seen.MayReportSilence && (patience.IgnoresPorts
        ? seen.IsDead && (_failures < MaxFailures || seen.IsUnlisted)
        : !_accepts && (seen.HearsOthers || seen.IsUnlisted));

    /// <summary>Ends a step. Without a majority, Orleans would hold a report until it can write the table again, and then declare a living silo dead.</summary>
    public DeathReport OnStep(TimeSpan now, in Sighting seen, bool hasMajority)
    {
        var (elapsed, isSilent) = (now - _stepAt, IsSilence(seen));
        var wasPaused = elapsed > ConnectTimeout + (2 * Step);
        var counts = isSilent && hasMajority && !wasPaused;

        // A majority before and after the check of the ports shows that their silence was not this silo's own.
        var isProved = counts && seen.IsDead && (_hadMajority || patience.IgnoresPorts);
        _silence += counts && _wasSilent ? elapsed : TimeSpan.Zero;
        _failures += isSilent && !hasMajority ? 1 : 0;
        (_stepAt, _wasSilent, _hadMajority, _steps) = (now, isSilent, hasMajority, _steps + 1);
        return !isProved || _silence < (seen.IsUnlisted ? patience.OfUnlisted : patience.OfSilence) ? DeathReport.None
            : seen.IsUnlisted || patience.NeedsNoVotes ? DeathReport.Declaration
            : DeathReport.Vote;
    }
}
