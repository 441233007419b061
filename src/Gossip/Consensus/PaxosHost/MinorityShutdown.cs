using Gossip.Paxos;

namespace Gossip.PaxosHost;

/// <summary>Shortens the calls of a node that stops after a majority of the voters has left. Each would hold up the stop, and then fail.</summary>
internal static class MinorityShutdown
{
    /// <summary>The system metadata by which a node of a cluster with data directories announces that it stops.</summary>
    public const string Key = "stop";

    /// <summary>Long enough for the view to show a voter that has just returned.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    public static bool IsAnnounced(ClusterMember member) => member.SystemMetadata.ContainsKey(Key);

    public static TimeSpan LimitTimeout(TimeSpan timeout, ClusterView view, Configuration? voters)
    {
        if (voters is null || timeout <= Timeout || !IsAnnounced(view.Local))
        {
            return timeout;
        }

        var remaining = voters.Acceptors.Count(voter => view.Find(voter.Node) is { State: not MemberState.Left });
        return remaining < voters.Majority ? Timeout : timeout;
    }
}
