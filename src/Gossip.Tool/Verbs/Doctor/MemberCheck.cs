using System.Globalization;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Examines each member: its state, versions, clock, disk, profile and UDP.</summary>
internal static class MemberCheck
{
    /// <summary>The largest clock difference that is not reported as a problem. Synchronised clocks differ by less.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(1);

    /// <summary>The age after which a failed probe is ignored.</summary>
    private static readonly TimeSpan MaxProbeAge = TimeSpan.FromMinutes(5);

    /// <summary>The number of timed-out UDP probes that still counts as normal, because any network loses a few datagrams.</summary>
    private const int ToleratedProbeTimeouts = 2;

    public static async Task<IEnumerable<Finding>> RunAsync(GossipNode node, GossipOptions options, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var members = node.View.Members.Where(static member => !member.IsLocal).ToList();
        var present = members.FindAll(static member => member.IsPresent);
        var answers = await Task.WhenAll(present.Select(member => MemberActivitySample.AskAsync(node, member, timeout, cancellationToken)));
        var datagramFindings = await Task.WhenAll(present.Select(async member =>
            FindDatagramProblem(await node.ExplainAsync(member.Id, cancellationToken), TimeProvider.System.GetUtcNow()) is { } problem
                ? new Finding(Subject(member), Severity.Note, problem)
                : null));
        var dead = members.Where(static member => member.State == MemberState.Dead);
        var deaths = await Task.WhenAll(dead.Select(member => node.ExplainAsync(member.Id, cancellationToken)));
        var successors = ReplacementSiloFinder.Find(members, [.. deaths.OfType<Explanation>()]);
        var silent = await node.Messages.HostLink.FindSilentSilosAsync(cancellationToken);
        return members.SelectMany(member => silent.FirstOrDefault(silo => silo.Address == SiloMetadata.AddressOf(member)) is { } silence
                ? [new Finding(Subject(member), Severity.Problem, silence.ToString())]
                : Examine(member, successors.GetValueOrDefault(member.Id), options))
            .Concat(answers.Select(CompareClocks))
            .Concat(answers.Select(static answer => FindSlowDisk(Subject(answer.Member), answer.Activity)).OfType<Finding>())
            .Concat(DirectoryCheck.Run([.. answers.Select(static answer => (answer.Member, answer.Activity))]))
            .Concat(GrainConnectionCheck.Run(present, hasKey: node.Keys.Primary is not null))
            .Concat(CompareProfiles(answers, options.Profile))
            .Concat(datagramFindings.OfType<Finding>());
    }

    /// <summary>Checks whether a member answers probes over TCP but not over UDP, based on the failed probes that other members have recorded.</summary>
    public static string? FindDatagramProblem(Explanation? explanation, DateTimeOffset now)
    {
        var recent = explanation?.Evidence.Where(evidence => now - evidence.Time < MaxProbeAge).Select(static evidence => evidence.Kind).ToList() ?? [];
        return recent.Count(static kind => kind == EvidenceKind.DirectProbeTimedOut) > ToleratedProbeTimeouts
            && !recent.Exists(static kind => kind is EvidenceKind.StreamProbeTimedOut or EvidenceKind.StreamProbeRefused)
            ? "It often answers other members over TCP only. Open its port for UDP too, in all firewalls between the nodes."
            : null;
    }

    public static Finding? FindSlowDisk(string subject, NodeActivity? activity)
    {
        if (activity?.SlowFlush is not { } flush)
        {
            return null;
        }

        var taken = string.Create(CultureInfo.InvariantCulture, $"flush to its data directory took {flush.TotalSeconds:0.0} s");
        return activity.IsSlowFlushSingle
            ? new(subject, Severity.Note, $"One {taken}. A pause of its process looks the same. If it happens again, check the disk.")
            : new(subject, Severity.Problem, $"A {taken}. Give the directory a faster or less busy disk.");
    }

    /// <summary>
    /// Names the members whose profile is not the most common one. The configured profile only breaks a tie, because the tool often runs with defaults.
    /// </summary>
    private static IEnumerable<Finding> CompareProfiles(MemberActivitySample[] answers, GossipProfile configured)
    {
        var groups = answers.Where(static answer => answer.Activity?.Profile is not null)
            .GroupBy(static answer => answer.Activity!.Profile!.Value, static answer => answer.Member)
            .OrderByDescending(group => (group.Count(), group.Key == configured))
            .ToList();
        if (groups is not [var usual, ..])
        {
            return [];
        }

        var others = $"{usual.Count()} {(usual.Count() == 1 ? "other member has" : "other members have")} {usual.Key}";
        var findings = groups.Skip(1).SelectMany(group => group.Select(member => new Finding(
            Subject(member),
            Severity.Problem,
            $"Its Profile is {group.Key}, but {others}. Set the same Profile on all nodes, or they may suspect healthy members.")));
        return usual.Key == configured ? findings : findings.Concat(usual.Select(member =>
            new Finding(Subject(member), Severity.Note, $"Its Profile is {usual.Key}, but here it is {configured}. All nodes must have the same Profile.")));
    }

    /// <summary>
    /// Compares a member's clock with the local clock. If the member's time falls between sending the request and receiving the reply, the difference
    /// counts as zero.
    /// </summary>
    private static Finding CompareClocks(MemberActivitySample answer)
    {
        var subject = Subject(answer.Member);
        if (answer.Activity?.Time is not { } time)
        {
            return new(subject, Severity.Note, "It did not report its time. It may be overloaded.");
        }

        var isBehind = time < answer.Before;
        var difference = isBehind ? answer.Before - time : time - answer.After; // negative between the request and the reply
        if (difference <= ClockTolerance)
        {
            return new(subject, Severity.Good, "Its clock agrees with that of this machine.");
        }

        var direction = isBehind ? "behind" : "ahead of";
        return new(subject, Severity.Problem, string.Create(
            CultureInfo.InvariantCulture,
            $"Its clock is {difference.TotalSeconds:0.0} s {direction} that of this machine. Synchronise both with NTP, for example with chrony."));
    }

    private static string Subject(ClusterMember member) => $"member {member.Id.DisplayName} at {MemberHelpers.Address(member)}";

    private static IEnumerable<Finding> Examine(ClusterMember member, ClusterMember? successor, GossipOptions options)
    {
        var subject = Subject(member);
        yield return member.State switch
        {
            MemberState.Alive or MemberState.Leaving => new(subject, Severity.Good, $"It is {member.State}."),
            MemberState.Left => new(subject, Severity.Good, "It has left."),
            MemberState.Dead when successor is not null => new(subject, Severity.Note, $"Its silo is dead, and was replaced by {Subject(successor)}."),
            MemberState.Dead =>
                new(subject, Severity.Problem, "It is dead: it crashed, or the others cannot reach that address. "
                    + "If it is running, set its AdvertiseAddress to an address that they can reach, and open UDP and TCP."),
            _ => new(subject, Severity.Note, $"It is {member.State}."),
        };
        if (member.IsPresent && member.ApplicationVersion != options.ApplicationVersion)
        {
            yield return new(
                subject, Severity.Note, $"Its ApplicationVersion is '{member.ApplicationVersion}', but here it is '{options.ApplicationVersion}'.");
        }
    }
}
