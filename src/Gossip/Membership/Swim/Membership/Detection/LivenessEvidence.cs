using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>The reasons to believe that a member's process runs, even if its machine refuses connections.</summary>
/// <remarks>An answer expires, because the process can still end. A dead member keeps its signs, because a pause can have any length.</remarks>
/// <param name="OutlivedRefusalAt">The time at which the member last answered both a refused probe and the next one.</param>
/// <param name="DiedConnected">Whether the member had an open connection when it was declared dead. This node has then closed it.</param>
internal readonly record struct LivenessEvidence(Instant? OutlivedRefusalAt, bool DiedConnected)
{
    /// <summary>Whether a member has a sign of life. An open connection is one, because the system closes those of an ended process.</summary>
    public static bool Exist(ProtocolTiming timing, MemberTable table, Member member, bool isConnected, Instant now)
    {
        var wasConnected = member is { State: MemberState.Dead, Signs.DiedConnected: true };
        var usesSockets = member.Endpoint.HasSocket && table.Local.Endpoint.HasSocket; // a link over HTTP can stay open after its process has ended
        if (usesSockets && (isConnected || wasConnected))
        {
            return true;
        }

        var members = table.PresentCount;
        var grace = timing.SuspicionMax(members);
        var betweenProbes = timing.ProbeInterval * 2 * members; // SWIM §4.3
        var judgedAt = member.State == MemberState.Dead ? member.StateSince : now;
        return member.Signs.OutlivedRefusalAt is { } at && judgedAt - at < betweenProbes + grace;
    }
}
