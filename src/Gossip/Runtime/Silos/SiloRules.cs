using Gossip.Engine;

namespace Gossip.Runtime;

/// <summary>Decides what a member is to the application's messages. Pure.</summary>
internal static class SiloRules
{
    public const string PausedKey = "gossip.paused";

    /// <summary>The system fact of a silo that has given notice that it serves. It reaches a client that was changing its contact just then.</summary>
    public const string ServesKey = "serves";

    private const string AddressKey = "orleans.silo";

    /// <summary>Gets the address by which Orleans knows a member's silo, or null.</summary>
    public static string? AddressOf(ClusterMember member) => TextOf(member, AddressKey);

    /// <summary>Creates the member that stands for a silo which gossip has not found.</summary>
    public static ClusterMember StandIn(string address) =>
        new(NodeId.Derive("silos", address)) { Name = address, State = MemberState.Dead, Role = SiloRole.Unknown };

    /// <param name="member">The member as gossip sees it.</param>
    /// <param name="state">Its state in this node's copy of Orleans' membership, if it is listed there.</param>
    /// <param name="notice">The role that the member has told this node, which arrives before gossip and Orleans show it.</param>
    public static ClusterMember Judge(ClusterMember member, MessageHostState? state, SiloRole notice)
    {
        var paused = TextOf(member, PausedKey);
        var isSilo = paused is not null || notice != SiloRole.None || AddressOf(member) is not null;
        var isLeaving = member.State is MemberState.Leaving or MemberState.Left;
        var hasGivenNotice = notice != SiloRole.None || member.SystemFacts.ContainsKey(ServesKey);
        var owesNotice = !hasGivenNotice && member.FeatureFlags.HasFlag(NodeFeatures.SiloMessages); // an older silo may serve at any moment
        var role = !isSilo ? SiloRole.None
            : notice == SiloRole.Stopping || paused == "stopping" || state == MessageHostState.Stopping || isLeaving ? SiloRole.Stopping
            : state == MessageHostState.Dead ? SiloRole.Dead
            : paused == "starting" && owesNotice && state != MessageHostState.Active ? SiloRole.Starting
            : SiloRole.Serving;
        var isKeptByOrleans = role == SiloRole.Serving && state is not null && member.State == MemberState.Dead;
        return role == SiloRole.None ? member : member with { Role = role, State = isKeptByOrleans ? MemberState.Suspect : member.State };
    }

    private static string? TextOf(ClusterMember member, string key) =>
        member.Metadata.TryGet(key, out string? text) ? text : null;
}
