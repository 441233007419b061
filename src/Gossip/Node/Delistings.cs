using Gossip.Agreement;

namespace Gossip.Node;

/// <summary>Finds the members that the platform has taken off its list. One that it was never seen to list may be too new, or a mere client. Pure.</summary>
internal sealed class Delistings
{
    private Dictionary<NodeInstance, TimeSpan> _listedAt = [];
    private HashSet<NodeInstance> _unlisted = [];

    /// <summary>Takes the result of a lookup. Returns the unlisted members if they have changed, and otherwise null.</summary>
    public IReadOnlySet<NodeInstance>? Update(TimeSpan now, NodeList list, ClusterView view)
    {
        if (list.Problem is not null)
        {
            return null;
        }

        Dictionary<NodeInstance, TimeSpan> listedAt = [];
        foreach (var member in view.Members.Where(static member => member.State != MemberState.Left))
        {
            var (endpoint, at) = (member.Endpoint, now);
            if (list.Nodes.Any(node => node.SharesAddressWith(endpoint)) || _listedAt.TryGetValue(member.Instance, out at))
            {
                listedAt[member.Instance] = at;
            }
        }

        // Nodes that are all being deleted must not give each other up.
        var unlisted = listedAt.Where(member => now - member.Value >= NodeList.StableTime).Select(static member => member.Key).ToHashSet();
        unlisted = unlisted.Contains(view.Local.Instance) ? [] : unlisted;
        _listedAt = listedAt;
        return unlisted.SetEquals(_unlisted) ? null : _unlisted = unlisted;
    }
}
