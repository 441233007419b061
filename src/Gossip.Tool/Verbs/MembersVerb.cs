using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Lists the members.</summary>
internal static class MembersVerb
{
    public static Command Create()
    {
        var filter =
            new Option<string>("--tag") { Description = "Only members whose tags match an expression, such as 'web & !canary'", HelpName = "EXPRESSION" };
        var present = new Option<bool>("--present") { Description = "Omit dead members and those that left" };
        var watch = new Option<bool>("--watch", "-w") { Description = "Show each change until Ctrl+C" };
        return new Verb(
            "members",
            "List the members with their state, tags, metadata and versions.",
            RunAsync,
            "gossip members",
            "gossip members --seed 10.0.0.4 --tag 'web & !canary'",
            "gossip members --watch",
            "gossip members --json")
        {
            filter, present, watch,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var expression = call.Get(filter) is { } text ? TagExpression.Parse(text) : null;
            var node = await call.JoinAsync();
            if (!call.Get(watch))
            {
                call.Output.Table(MatchingMembers(), Columns);
                return ExitCode.Success;
            }

            while (true)
            {
                var version = node.View.Version;
                call.Output.Redraw(MatchingMembers(), Columns);
                await node.WaitForViewAsync(view => view.Version != version, call.RunUntilCancelled());
            }

            List<ClusterMember> MatchingMembers() =>
                [.. MemberHelpers.Members(node).Where(member => (member.IsPresent || !call.Get(present)) && expression?.Matches(member) != false)];
        }
    }

    private static IReadOnlyList<Column<ClusterMember>> Columns { get; } =
    [
        new("NODE", static member => member.Id.DisplayName),
        new("ADDRESS", MemberHelpers.Address),
        new("STATE", static member => member.State.ToString()),
        new("TAGS", MemberHelpers.Tags),
        new("VERSION", static member => member.ApplicationVersion),
        new("METADATA", MemberHelpers.Metadata),
    ];
}
