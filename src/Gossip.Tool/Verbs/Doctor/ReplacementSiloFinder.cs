using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Finds the silo that has taken the place of each dead silo. A new silo has a new node, so gossip keeps listing the old one. Pure.</summary>
internal static class ReplacementSiloFinder
{
    /// <summary>A crash comes a probe or two before its first sign, and the start of a silo is known only in whole seconds.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    /// <summary>Gets the successors by the ids of the dead. A silo replaces only one other silo, and may itself be dead.</summary>
    /// <param name="members">All members.</param>
    /// <param name="deaths">The explanations of the dead members.</param>
    public static Dictionary<NodeId, ClusterMember> Find(IEnumerable<ClusterMember> members, IReadOnlyList<Explanation> deaths)
    {
        var candidates = members.Select(Silo.Of).OfType<Silo>().OrderBy(static silo => silo.Started).ToList();
        var dead = candidates.FindAll(static silo => silo.Member.State == MemberState.Dead);
        Dictionary<NodeId, ClusterMember> successors = [];
        foreach (var silo in dead)
        {
            Assign(silo, other => other.Endpoint == silo.Endpoint);
        }

        // The latest crash has the fewest candidates, so its replacement is assigned first.
        foreach (var silo in dead.Where(silo => !successors.ContainsKey(silo.Member.Id)).OrderByDescending(CrashOf))
        {
            Assign(silo, other => other.Started + Tolerance >= CrashOf(silo));
        }

        return successors;

        DateTimeOffset CrashOf(Silo silo) => FindFirstSign(deaths.FirstOrDefault(death => death.Member.Id == silo.Member.Id)) ?? silo.Started;

        void Assign(Silo silo, Func<Silo, bool> fits)
        {
            if (candidates.Find(other => other.Started > silo.Started && fits(other)) is { } successor)
            {
                candidates.Remove(successor);
                successors[silo.Member.Id] = successor.Member;
            }
        }
    }

    /// <summary>Gets the time of the first sign of a crash. Returns null if any younger silo may be the successor.</summary>
    private static DateTimeOffset? FindFirstSign(Explanation? death)
    {
        if (death is null || SiloMetadata.IsStopping(death.Member))
        {
            return null; // a rollout starts the new silo before it stops the old one
        }

        // An announcement does not date the crash, because a member that joins later gets one too.
        return death.Evidence.Reverse()
            .TakeWhile(static sign => sign.Kind != EvidenceKind.Refuted)
            .LastOrDefault(static sign => sign.Kind is not (EvidenceKind.DeathAnnounced or EvidenceKind.DirectProbeTimedOut))?.Time;
    }

    private sealed record Silo(ClusterMember Member, string Endpoint, DateTimeOffset Started)
    {
        public static Silo? Of(ClusterMember member) => SiloMetadata.AddressOf(member) is { } address && SiloMembers.StartOf(address) is { } started
            ? new Silo(member, SiloMembers.EndpointOf(address), started)
            : null;
    }
}
