using Gossip.Operations;

namespace Gossip.Tool;

/// <summary>Names the Orleans streams whose events have waited for long.</summary>
internal static class StreamCheck
{
    private const int MaxNamed = 5;

    public static async Task<IEnumerable<Finding>> RunAsync(GossipNode node, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var reply = await node.AskStreamReadersAsync(new(BacklogVerb.List) { Limit = MaxNamed }, timeout, cancellationToken);
        var now = TimeProvider.System.GetUtcNow();
        return reply.Streams.Where(row => now - row.Since >= BacklogRow.Overdue).Select(row => new Finding(
            "streams", Severity.Problem, $"{row.Describe(now)} Fix the subscriber, or run `gossip streams` to list all, and to skip or discard events."));
    }
}
