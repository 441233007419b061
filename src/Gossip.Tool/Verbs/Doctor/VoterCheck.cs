using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Tables;

namespace Gossip.Tool;

/// <summary>Finds members whose settings make a cluster on several machines weaker than it looks.</summary>
internal static class VoterCheck
{
    public static IEnumerable<Finding> Run(ClusterView view, TableStatus status)
    {
        Member[] members =
        [
            .. view.Present.Where(static member => !member.IsLocal && !member.Endpoint.IsLoopback)
                .Select(static member => new Member(member.Id.DisplayName, PeerDirectory.ReadAnnouncement(member, NodeTable.Role.Keys.Announcement))),
        ];
        return status.IsAvailable ? [.. FindIdleMembers(members, TableVerb.CountMachinesThatMayFail(status)), .. FindOnlySeed(members)] : [];
    }

    public static IEnumerable<Finding> FindIdleMembers(Member[] members, int machinesThatMayFail) => members
        .Where(member => machinesThatMayFail == 0 && member.Announcement is null)
        .Select(static member => new Finding(
            "machines",
            Severity.Note,
            $"{member.Name} has no table, so it does not vote. If it is a tiebreaker on a further machine, set its Gossip:Table:DataDirectory."));

    public static IEnumerable<Finding> FindOnlySeed(Member[] members)
    {
        var seeds = Array.FindAll(members, static member => member.Announcement is { BootstrapIndex: >= 0 });
        return members.Length > 1 && seeds is [{ Announcement: { IsDurable: false, BootstrapIndex: 0, Expect: <= 1 } } only]
            ? [new("seeds", Severity.Note, $"{only.Name} is the only running seed, and has no data directory. If an only seed restarts while it is cut off, "
                + "it begins a second table, which is lost when they meet. List three machines in Gossip:Seeds.")]
            : [];
    }

    /// <summary>A member beyond loopback, with what it says about the table.</summary>
    public sealed record Member(string Name, PaxosAnnouncement? Announcement);
}
