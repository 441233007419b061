namespace Gossip.Tool;

/// <summary>A member's activity, or null if it did not answer, with the tool's time before and after the request.</summary>
internal sealed record MemberActivitySample(ClusterMember Member, DateTimeOffset Before, NodeActivity? Activity, DateTimeOffset After)
{
    /// <summary>A request that fails sooner has not timed out, so repeating it would not help.</summary>
    private static readonly TimeSpan MaxRefusalTime = TimeSpan.FromSeconds(1);

    /// <summary>Asks a member for its activity. The library's request has a short timeout of its own, so it is repeated until the tool's is over.</summary>
    public static async Task<MemberActivitySample> AskAsync(GossipNode node, ClusterMember member, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var before = TimeProvider.System.GetUtcNow();
            var answer = new MemberActivitySample(member, before, await node.GetActivityAsync(member.Id, cancellationToken), TimeProvider.System.GetUtcNow());
            if (answer.Activity is not null || answer.After - before < MaxRefusalTime || TimeProvider.System.GetElapsedTime(start) >= timeout)
            {
                return answer;
            }
        }
    }
}
