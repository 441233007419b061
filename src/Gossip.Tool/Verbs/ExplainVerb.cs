using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Explains why a member is considered alive or dead.</summary>
internal static class ExplainVerb
{
    public static Command Create()
    {
        var name = new Argument<string>("NODE") { Description = "The member: its name, its address, or the first characters of its id" };
        return new Verb("explain", "Explain why a member is considered alive or dead.", RunAsync, "gossip explain 8b1c", "gossip explain 10.0.0.4:11511 --json")
        {
            name,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            var member = call.FindMember(node, call.Get(name));
            var explanation = await node.ExplainAsync(member.Id, call.Token)
                ?? throw new ToolException(ExitCode.Failed, $"{member.Name} has just been removed from the member list.");
            call.Output.Lines(
                explanation,
                explanation.ToString()
                    .Split(Environment.NewLine)
                    .Concat(explanation.DeclaredDeadBy is { } accuser ? [$"  declared dead by {accuser.DisplayName}"] : []));
            return ExitCode.Success;
        }
    }
}
