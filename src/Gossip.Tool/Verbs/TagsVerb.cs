using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Shows and changes the tags of a node.</summary>
internal static class TagsVerb
{
    public static Command Create() => new Verb("tags", "Show and change the tags of a node.")
    {
        List(),
        Change("add", "Add tags to the tool's own member, or to a node that allows remote changes.", static (update, tag) =>
            update.AddTag(tag), "gossip tags add canary --node 8b1c"),
        Change("remove", "Remove tags.", static (update, tag) => update.RemoveTag(tag), "gossip tags remove canary --node 8b1c"),
    };

    public static Option<string> NodeOption() => new("--node", "-n") { Description = "The node. Default: the member that the tool runs", HelpName = "NODE" };

    private static Verb List()
    {
        return new Verb("list", "List the tags, with the members that have them.", RunAsync, "gossip tags list");

        static async Task<int> RunAsync(VerbContext call)
        {
            var view = (await call.JoinAsync()).View;
            call.Output.Table(
                [.. view.Present.SelectMany(static member => member.Tags, static (member, tag) => (Tag: tag, member.Id))
                    .GroupBy(static pair => pair.Tag, static pair => pair.Id, StringComparer.Ordinal)
                    .Select(static tag => new TaggedNodes(tag.Key, [.. tag]))],
                new("TAG", static tag => tag.Tag),
                new("NODES", static tag => string.Join(' ', tag.Nodes.Select(static id => id.DisplayName))));
            return ExitCode.Success;
        }
    }

    private static Verb Change(string name, string description, Func<NodeUpdate, string, NodeUpdate> change, string example)
    {
        var tags = new Argument<string[]>("TAG") { Description = "The tags", Arity = ArgumentArity.OneOrMore };
        var node = NodeOption();
        return new Verb(
            name,
            description,
            call => NodeMetadataEditor.ApplyAsync(call, call.Get(node), update => Array.ForEach(call.Get(tags), tag => change(update, tag))),
            example)
        {
            tags, node,
        };
    }
}
