using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Shows and changes the metadata of a node.</summary>
internal static class MetaVerb
{
    public static Command Create() => new Verb("meta", "Show and change the metadata of a node.")
    {
        Get(), Set(), Delete(),
    };

    private static Verb Get()
    {
        var key = new Argument<string>("KEY") { Description = "The key" };
        return new Verb("get", "Print a key's value for each member that has the key.", RunAsync, "gossip meta get load")
        {
            key,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var view = (await call.JoinAsync()).View;
            var found = view.WithMetadata(call.Get(key))
                .Select(member => new NodeMetadata(member.Id, member.Metadata[call.Get(key)], member.Metadata.GetTimestamp(call.Get(key))?.Time))
                .ToList();
            call.Output.Table(
                found,
                new("NODE", static item => item.Node.DisplayName),
                new("VALUE", static item => item.Value.ToString()),
                new("CHANGED", static item => $"{item.Changed:u}"));
            return found.Count > 0 ? ExitCode.Success : ExitCode.Failed;
        }
    }

    private static Verb Set()
    {
        var pairs = new Argument<string[]>("KEY=VALUE") { Description = "The keys with their values", Arity = ArgumentArity.OneOrMore };
        var node = TagsVerb.NodeOption();
        return new Verb(
            "set",
            "Set metadata of the tool's own member, or of a node that allows remote changes.",
            call => NodeMetadataEditor.ApplyAsync(call, call.Get(node), update =>
                Array.ForEach([.. call.Get(pairs).Select(KeyValueArguments.Split)], pair => update.Set(pair.Key, Value(pair.Key, pair.Value)))),
            "gossip meta set load=0.25 zone=b --node 8b1c")
        {
            pairs, node,
        };
    }

    private static Verb Delete()
    {
        var keys = new Argument<string[]>("KEY") { Description = "The keys", Arity = ArgumentArity.OneOrMore };
        var node = TagsVerb.NodeOption();
        return new Verb(
            "delete",
            "Delete metadata.",
            call => NodeMetadataEditor.ApplyAsync(call, call.Get(node), update => Array.ForEach(call.Get(keys), key => update.Delete(key))),
            "gossip meta delete load --node 8b1c")
        {
            keys, node,
        };
    }

    /// <summary>Parses text as a number or a Boolean if possible. Values such as 007 and 1.10 stay text, because parsing would drop their zeros.</summary>
    private static MetadataValue Value(string key, string text)
    {
        if (text.Length == 0)
        {
            throw new ToolException(
                ExitCode.Usage, $"The value of '{key}' is empty. In a script, check that its variable is set. To remove the key, use `meta delete`.");
        }

        if (long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number.ToString(CultureInfo.InvariantCulture) == text)
        {
            return number;
        }

        if (double.TryParse(text, CultureInfo.InvariantCulture, out var floatingPoint)
            && floatingPoint.ToString("0.0################", CultureInfo.InvariantCulture) == text)
        {
            return floatingPoint;
        }

        return bool.TryParse(text, out var flag) ? flag : text;
    }
}
