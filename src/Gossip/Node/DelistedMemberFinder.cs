using Gossip.Paxos;
using Gossip.Silos;

namespace Gossip.Node;

/// <summary>Finds the members that the platform has taken off its list. Pure.</summary>
internal sealed class DelistedMemberFinder
{
    private Dictionary<NodeInstance, TimeSpan?> _offSince = [];
    private HashSet<NodeInstance> _unlisted = [];

    /// <summary>Takes the result of a lookup. Returns the unlisted members if they have changed, and otherwise null.</summary>
    public IReadOnlySet<NodeInstance>? Update(TimeSpan now, NodeList list, ClusterView view)
    {
        if (list.Problem is not null)
        {
            return null;
        }

        Dictionary<NodeInstance, TimeSpan?> offSince = [];
        foreach (var member in view.Members.Where(static member => member.State != MemberState.Left))
        {
            var endpoint = member.Endpoint;
            if (list.Nodes.Any(node => node.SharesAddressWith(endpoint)))
            {
                offSince[member.Instance] = null;
            }
            else if (_offSince.TryGetValue(member.Instance, out var since))
            {
                offSince[member.Instance] = since ?? now;
            }
            else if (SiloMetadata.AddressOf(member) is not null)
            {
                // A silo that was never listed may be too new for the list. Other such members may be clients, which no list contains.
                offSince[member.Instance] = now + NodeList.MaxLag;
            }
        }

        var unlisted = offSince.Where(member => now - member.Value >= NodeList.StableTime).Select(static member => member.Key).ToHashSet();
        if (unlisted.Contains(view.Local.Instance))
        {
            unlisted = []; // nodes that are all being deleted must not declare each other dead
        }

        _offSince = offSince;
        if (unlisted.SetEquals(_unlisted))
        {
            return null;
        }

        _unlisted = unlisted;
        return unlisted;
    }
}
