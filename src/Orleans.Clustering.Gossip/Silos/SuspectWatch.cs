using Gossip;
using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the <see cref="DeathRule"/> for one suspected silo. It names nothing of Orleans, so that simulations run it too.</summary>
internal abstract class SuspectWatch(GossipNode node, Member suspect, Patience patience, TimeProvider time)
{
    /// <summary>Two votes are enough, so silos begin to report two at a time.</summary>
    private const int ReportersAtOnce = 2;

    /// <summary>How long each pair of silos waits after the previous pair has begun. That leaves time for a few writes to the table.</summary>
    private static readonly TimeSpan DelayPerPair = TimeSpan.FromMilliseconds(250);

    /// <summary>The suspect as this node last saw it.</summary>
    protected Member Suspect { get; private set; } = suspect;

    /// <summary>Whether Orleans knows the silo, and has not declared it dead.</summary>
    protected abstract bool IsPending { get; }

    protected abstract bool MayReportSilence { get; }

    /// <summary>The number of present silos that report before this one.</summary>
    protected abstract int Rank { get; }

    /// <summary>Gives each suspicion one watch at a time. A member that recovers raises its incarnation.</summary>
    public static async Task WatchAllAsync(GossipNode node, Func<Member, Task> watch, CancellationToken cancellationToken)
    {
        Dictionary<NodeId, (Member Suspect, Task Running)> watches = [];
        await foreach (var change in node.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            if (change.Current is not { State: MemberState.Suspect or MemberState.Dead } member)
            {
                watches.Remove((change.Current ?? change.Previous)!.Id);
            }
            else if (watches.GetValueOrDefault(member.Id) is not ({ } watched, { IsCompleted: false })
                || (watched.Instance, watched.Incarnation) != (member.Instance, member.Incarnation))
            {
                watches[member.Id] = (member, watch(member));
            }
        }
    }

    /// <summary>Checks and reports until the suspect recovers, or Orleans shows it as dead. Orleans drops a report that conflicts with another write.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var turn = Rank / ReportersAtOnce;
        await Task.Delay(DelayPerPair * turn, time, cancellationToken).ConfigureAwait(false);
        var start = time.GetTimestamp();
        var rule = new DeathRule(patience, turn);
        while (Look() is not null)
        {
            var next = Task.Delay(rule.Pause, time, cancellationToken);
            PortAnswer? answer = rule.NeedsPorts ? await CheckPortsAsync(cancellationToken).ConfigureAwait(false) : null;

            // Gossip has not dialled a member that it knows only by rumour, so its verdict lacks this refusal.
            var isRefusal = answer == PortAnswer.Refusing && !await node.HasSignOfLifeAsync(Suspect.Instance, cancellationToken).ConfigureAwait(false);
            if (Look() is not { } seen)
            {
                return;
            }

            var report = answer is { } ports ? rule.OnPorts(ports, isRefusal ? seen.Refused : seen) : DeathReport.None;
            var hasMajority = report == DeathReport.None && rule.IsSilence(seen) && await HasMajorityAsync(cancellationToken).ConfigureAwait(false);
            var forSilence = rule.OnStep(time.GetElapsedTime(start), seen, hasMajority);
            report = report == DeathReport.None ? forSilence : report;
            if (report != DeathReport.None && Look() is not null)
            {
                await ReportAsync(report, cancellationToken).ConfigureAwait(false);
            }

            await next.ConfigureAwait(false);
        }
    }

    /// <summary>Whether a later generation of the suspect's node belongs to the same silo.</summary>
    protected abstract bool IsSameSilo(Member successor);

    protected abstract Task<PortAnswer> CheckPortsAsync(CancellationToken cancellationToken);

    protected abstract Task<bool> HasMajorityAsync(CancellationToken cancellationToken);

    protected abstract Task ReportAsync(DeathReport report, CancellationToken cancellationToken);

    /// <summary>Returns null when the watch is over. A suspect that gossip has forgotten keeps its last verdict.</summary>
    private Sighting? Look()
    {
        var view = node.View;
        var member = view.Find(Suspect.Id) ?? Suspect;
        var isReplaced = member.Instance != Suspect.Instance;
        var isSuspected = member.State is MemberState.Suspect or MemberState.Dead && member.Incarnation == Suspect.Incarnation;
        if (!IsPending || (isReplaced ? IsSameSilo(member) : !isSuspected))
        {
            return null;
        }

        Suspect = isReplaced ? Suspect : member;
        var hearsOthers = view.Present.Any(static other => !other.IsLocal && other.Verdict == MemberVerdict.Running);
        return new(isReplaced ? MemberVerdict.Ended : member.Verdict, isReplaced || member.State == MemberState.Dead, MayReportSilence, hearsOthers);
    }
}
