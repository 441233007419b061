using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Waits for gossip to show the silos. A client forgets all members while none answers, and finds them again before their metadata.</summary>
internal static class SiloDiscoveryWaiter
{
    /// <summary>The limit that the table's calls have too. A timer refuses a timeout of months.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(2);

    /// <summary>A client that has forgotten the members must first join again, which takes longer than a short timeout allows for one call.</summary>
    private static readonly TimeSpan RejoinTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Waits until the tool knows the members and their metadata. Without them, it would take the table for missing.</summary>
    public static Task UntilMembersAreKnownAsync(VerbContext call, GossipNode node) => WaitAsync(call, node, view => HasAllMembers(node, view), RejoinTimeout);

    /// <summary>Gets the first view that has all members and the nodes of all live rows. After the timeout, it gets the current view.</summary>
    public static async Task<ClusterView> GetViewAsync(VerbContext call, GossipNode node, List<SiloEntry> rows)
    {
        var current = node.View;
        if (IsComplete(current))
        {
            return current;
        }

        call.Output.Hint("Waiting for gossip to show all silos.");
        return await WaitAsync(call, node, IsComplete, call.Timeout < MaxTimeout ? call.Timeout : MaxTimeout);

        bool IsComplete(ClusterView view) => HasAllMembers(node, view) && HasNodesOf(rows, view);
    }

    /// <summary>Whether the view has members, and the metadata that says which of them are silos.</summary>
    public static bool HasAllMembers(GossipNode node, ClusterView view)
    {
        var hasMembers = MemberHelpers.IsMember(node) || view.Members.Any(static member => !member.IsLocal);
        return hasMembers && !view.Present.Any(MessageHostLink.LacksMetadata);
    }

    private static async Task<ClusterView> WaitAsync(VerbContext call, GossipNode node, Func<ClusterView, bool> isComplete, TimeSpan limit)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        timeout.CancelAfter(limit);
        try
        {
            return await node.WaitForViewAsync(isComplete, timeout.Token);
        }
        catch (OperationCanceledException) when (!call.Token.IsCancellationRequested)
        {
            return node.View;
        }
    }

    /// <summary>A dead node counts, because the row of a crashed silo can stay active for minutes.</summary>
    private static bool HasNodesOf(List<SiloEntry> rows, ClusterView view)
    {
        var known = view.Members.Select(SiloMetadata.AddressOf).ToHashSet(StringComparer.Ordinal);
        return !SiloMembers.IsMembership(rows, view) || rows.TrueForAll(row => row.Status == "Dead" || known.Contains(row.Address));
    }
}
