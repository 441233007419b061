using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>Refuses the first append while a member that may get a vote could not hold the store afterwards. Thread-safe.</summary>
internal sealed class QueueGate(INodeContext node, UsageMonitor monitor)
{
    private volatile bool _isOpen;

    public static CoordinationUnavailableException CreateError(string who) => new(
        $"{who} runs a release before 0.14, which cannot keep the events of streams. Update all members that may vote, and then try again.",
        mayHaveHappened: false);

    /// <summary>Finds a member that cannot hold a store with queues, although it offers to vote.</summary>
    public static ClusterMember? FindOldVoter(ClusterView view) => view.Present.FirstOrDefault(
        static member => member.RunsLastRelease && PeerDirectory.ReadNotice(member, NodeTable.Role.Keys.Notice) is { IsObserver: false });

    /// <exception cref="CoordinationUnavailableException">There is such a member.</exception>
    public async ValueTask PassAsync(CoordinationHost host, CancellationToken cancellationToken)
    {
        if (_isOpen)
        {
            return;
        }

        // A voter that is down for its restart may return with the old release.
        await host.Reads.ReadAsync(new ReadQuestion(ReadKind.Version), cancellationToken).ConfigureAwait(false);
        var view = node.View;
        var voters = host.Agreement.Voters?.Acceptors.Select(voter => view.Find(voter.Node)).OfType<ClusterMember>() ?? [];
        var old = voters.FirstOrDefault(static voter => voter.RunsLastRelease) ?? FindOldVoter(view);
        if (old is not null && monitor.Latest is not { BacklogLimit: > 0 })
        {
            throw CreateError($"The member {old.Name}");
        }

        _isOpen = true;
    }
}
