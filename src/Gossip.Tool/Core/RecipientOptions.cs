using System.CommandLine;

namespace Gossip.Tool;

/// <summary>The options that choose the targets of a message.</summary>
internal sealed class RecipientOptions
{
    private readonly Option<bool> _all = new("--all") { Description = "To all members" };
    private readonly Option<string> _tag =
        new("--tag") { Description = "To members whose tags match an expression, such as 'web & !canary'", HelpName = "EXPRESSION" };
    private readonly Option<string[]> _nodes =
        new("--node", "-n") { Description = "To a member: its name, its address, or the first characters of its id", HelpName = "NODE" };
    private readonly Option<bool> _one = new("--one") { Description = "To only one of the selected members, chosen at random" };

    public void AddTo(Command verb)
    {
        verb.Add(_all);
        verb.Add(_tag);
        verb.Add(_nodes);
        verb.Add(_one);
        verb.Validators.Add(result =>
        {
            bool[] choices = [result.GetValue(_all), result.GetValue(_tag) is not null, result.GetValue(_nodes) is { Length: > 0 }];
            if (choices.Count(static isGiven => isGiven) != 1)
            {
                result.AddError("Specify the recipients with exactly one of --all, --tag EXPRESSION or --node NODE.");
            }
        });
    }

    /// <summary>Whether the command line itself limits the recipients to one.</summary>
    public bool IsSingle(VerbContext call) => call.Get(_one) || call.Get(_nodes) is [_];

    public Target Read(VerbContext call, GossipNode node)
    {
        var target = Target.All;
        if (call.Get(_tag) is { } tags)
        {
            target = Target.Matching(tags);
        }
        else if (call.Get(_nodes) is { Length: > 0 } names)
        {
            target = Target.Nodes(names.Select(name => call.FindMember(node, name).Id));
        }

        return call.Get(_one) ? Target.Random(target) : target;
    }
}
