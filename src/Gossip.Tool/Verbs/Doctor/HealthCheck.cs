namespace Gossip.Tool;

/// <summary>Reports why members are not Healthy. Only they know their settings and their disks, so the text is theirs.</summary>
internal static class HealthCheck
{
    private const string Subject = "health";

    public static async Task<IEnumerable<Finding>> RunAsync(GossipNode node, CancellationToken cancellationToken)
    {
        var members = node.View.Present.Where(static member => !member.IsLocal).ToList();
        var answers = await Task.WhenAll(members.Select(member => node.GetHealthProblemsAsync(member.Id, cancellationToken)));
        return members.Zip(answers)
            .Where(static each => each.Second is not "")
            .GroupBy(static each => each.Second, static each => each.First.Id.DisplayName, StringComparer.Ordinal)
            .Select(static group => Describe(string.Join(", ", group), group.Key));
    }

    /// <summary>A Degraded member works, so this is only a note. The other checks decide what is a problem.</summary>
    private static Finding Describe(string names, string? problems) => problems is null
        ? new(Subject, Severity.Note, $"There is no report from {names}, which may be overloaded. Read the health check there.")
        : new(Subject, Severity.Note, $"On {names}: {problems}");
}
