namespace Gossip.Tool;

/// <summary>Notes what the members report about their data directories. Neither finding keeps a cluster from working.</summary>
internal static class DirectoryCheck
{
    private const string Subject = "data directories";

    public static IEnumerable<Finding> Run(IReadOnlyList<(ClusterMember Member, NodeActivity? Activity)> members)
    {
        if (NamesOf(static activity => activity.HasUnacknowledgedRecovery) is [_, ..] warning)
        {
            yield return new(
                Subject,
                Verdict.Note,
                $"The store was recovered, and may lack writes. See the health check of {warning}. Check your data, and then run `gossip table acknowledge`.");
        }

        if (NamesOf(static activity => activity.TrustsEmptyDirectories) is [_, ..] trusting)
        {
            yield return new(
                Subject,
                Verdict.Note,
                $"An unmounted volume or a wrong path can lose writes. To prevent that, set Table:Founding to Never on {trusting}. Read \"Protection\" in "
                + "docs/orleans/data-directories.md first: other settings may be needed, and the loss of most disks then needs a manual recovery.");
        }

        string NamesOf(Predicate<NodeActivity> condition) => string.Join(
            ", ", members.Where(each => each.Activity is { } activity && condition(activity)).Select(static each => each.Member.Id.DisplayName));
    }
}
