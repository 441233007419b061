using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Waits for gossip to show the silos. A client forgets all members while none answers, and finds them again before their metadata.</summary>
internal static class SiloWait
{
    /// <summary>The limit that the table's calls have too. A timer refuses a timeout of months.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Gets the first view that has all members and the nodes of all living rows. After the timeout, it gets the current view.</summary>
    public static async Task<ClusterView> GetViewAsync(Call call, GossipNode node, List<SiloEntry> rows)
    {
        var current = node.View;
        if (IsComplete(current))
        {
            return current;
        }

        call.Output.Hint("Waiting for gossip to show all silos.");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        timeout.CancelAfter(call.Timeout < MaxTimeout ? call.Timeout : MaxTimeout);
        try
        {
            return await node.WaitForViewAsync(IsComplete, timeout.Token);
        }
        catch (OperationCanceledException) when (!call.Token.IsCancellationRequested)
        {
            return node.View;
        }

        bool IsComplete(ClusterView view) => HasAllMembers(node, view) && HasNodesOf(rows, view);
    }

    /// <summary>Whether the view has members, and the metadata that says which of them are silos.</summary>
    public static bool HasAllMembers(GossipNode node, ClusterView view)
    {
        var hasMembers = MemberHelpers.IsMember(node) || view.Members.Any(static member => !member.IsLocal);
        return hasMembers && !view.Present.Any(MessageHostLink.LacksMetadata);
    }

    /// <summary>A dead node counts, because the row of a crashed silo can stay active for minutes.</summary>
    private static bool HasNodesOf(List<SiloEntry> rows, ClusterView view)
    {
        var known = view.Members.Select(SiloMetadata.AddressOf).ToHashSet(StringComparer.Ordinal);
        return !SiloMembers.IsMembership(rows, view) || rows.TrueForAll(row => row.Status == "Dead" || known.Contains(row.Address));
    }
}
