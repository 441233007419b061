using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Prints changes of members as they happen.</summary>
internal static class WatchVerb
{
    public static Command Create()
    {
        var key = new Option<string>("--key") { Description = "Only changes of this metadata key", HelpName = "KEY" };
        return new Verb(
            "watch",
            "Print the members, and then each change of state, tags and metadata, until Ctrl+C.",
            RunAsync,
            "gossip watch",
            "gossip watch --key load --json")
        {
            key,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            await foreach (var change in node.WatchAsync(call.RunUntilCancelled()))
            {
                var before = change.Previous;
                var after = change.Current;
                var differences = Differences(before, after)
                    .Where(difference => call.Get(key) is not { } keyFilter || (!difference.IsTag && difference.Name == keyFilter))
                    .ToList();
                var isMember = !change.Member.IsLocal || MemberHelpers.IsMember(node);
                var passesFilter = call.Get(key) is null || differences.Count > 0;
                if (isMember && passesFilter)
                {
                    var isTransition = before is not null && after is not null && before.State != after.State;
                    var state = isTransition ? $"{before!.State} → {after!.State}" : $"{change.Member.State}";
                    call.Output.Line(
                        new MemberChanged(
                            TimeProvider.System.GetUtcNow(),
                            change.Kind,
                            change.Member.Id,
                            change.Member.Name,
                            MemberHelpers.Address(change.Member),
                            before?.State,
                            after?.State,
                            differences),
                        $"{TimeProvider.System.GetLocalNow():T}  {change.Member.Id.DisplayName}  {change.Kind}  {state}  {string.Join(' ', differences)}");
                }
            }

            return ExitCode.Success;
        }
    }

    /// <summary>
    /// Lists the differences in tags and metadata between two versions of a member. For a tag, <c>Before</c> and <c>After</c> are "tag" if the member
    /// has the tag, and null otherwise.
    /// </summary>
    private static IEnumerable<Difference> Differences(ClusterMember? before, ClusterMember? after)
    {
        var tags = after?.Tags ?? [with(StringComparer.Ordinal)];
        foreach (var tag in tags.SymmetricExcept(before?.Tags ?? Enumerable.Empty<string>()).Order(StringComparer.Ordinal))
        {
            var oldTag = before?.HasTag(tag) == true ? "tag" : null;
            var newTag = after?.HasTag(tag) == true ? "tag" : null;
            yield return new Difference(tag, IsTag: true, oldTag, newTag);
        }

        var oldMetadata = before?.Metadata ?? MetadataMap.Empty;
        var newMetadata = after?.Metadata ?? MetadataMap.Empty;
        foreach (var key in oldMetadata.Keys.Union(newMetadata.Keys, StringComparer.Ordinal))
        {
            var oldText = oldMetadata.TryGetValue(key, out MetadataValue oldValue) ? oldValue.ToString() : null;
            var newText = newMetadata.TryGetValue(key, out MetadataValue newValue) ? newValue.ToString() : null;
            if (oldText != newText)
            {
                yield return new Difference(key, IsTag: false, oldText, newText);
            }
        }
    }

    internal sealed record Difference(string Name, bool IsTag, string? Before, string? After)
    {
        public override string ToString() => this switch
        {
            { After: null } => $"-{Name}",
            { IsTag: true } => $"+{Name}",
            _ => $"+{Name}={After}",
        };
    }
}
