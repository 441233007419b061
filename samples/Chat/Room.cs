using System.Globalization;
using Gossip;

namespace Chat;

/// <summary>A line for everyone in the chat.</summary>
internal sealed record Said(string Text);

/// <summary>A line for one person.</summary>
internal sealed record Whispered(string Text);

/// <summary>One person's chat session: a node, with its input and output.</summary>
internal sealed class Room : IAsyncDisposable
{
    /// <summary>The metadata key with the name of the person at a node.</summary>
    private const string NameKey = "name";

    /// <summary>Separates a name from the prefix of the node's id, which tells apart people with the same name.</summary>
    private const char Distinction = '#';

    private const string Help =
        """
        Each line that you type goes to everyone. Commands:
          /dm <name> <text>   to one person only
          /who                list the people in the chat
          /leave              leave the chat, but not the program
          /join <address>     join the chat again
          /quit               leave and end
        """;

    private readonly GossipNode _node;
    private readonly TextWriter _output;
    private readonly Task _announcing;

    private Room(GossipNode node, string name, TextWriter output)
    {
        _node = node;
        _output = output;
        node.Messages.Handle<Said>((said, context, _) =>
        {
            Print($"{NameOf(context.Sender.Id)}: {Plain(said.Text)}");
            return ValueTask.CompletedTask;
        });
        node.Messages.Handle<Whispered>((whispered, context, _) =>
        {
            Print($"{NameOf(context.Sender.Id)} (to you): {Plain(whispered.Text)}");
            return ValueTask.CompletedTask;
        });
        Print($"You are {name} at {Address}. /help lists the commands.");
        _announcing = Announcer.RunAsync(node, NameOf, Print);
    }

    /// <summary>The address at which others can join.</summary>
    public string Address => _node.View.Local.Address.ToString();

    /// <summary>Whether a name can be typed after /dm.</summary>
    public static bool IsName(string name) => name.Length > 0 && !name.Any(letter => char.IsWhiteSpace(letter) || letter == Distinction);

    /// <summary>Starts a node and joins the others.</summary>
    public static async Task<Room> EnterAsync(string name, string? bind, string? join, TextWriter output)
    {
        var options = new GossipOptions { ClusterName = "chat", BindAddress = bind, Profile = GossipProfile.Local };
        options.Metadata[NameKey] = name;
        if (join is not null)
        {
            options.Seeds.Add(join);
        }

        return new Room(await GossipNode.StartAsync(options), name, TextWriter.Synchronized(output));
    }

    /// <summary>Handles one line of input.</summary>
    /// <returns>False when the line ends the program.</returns>
    public async Task<bool> DoAsync(string line)
    {
        try
        {
            // Split into at most three parts, because the text of /dm may contain spaces.
            switch (line.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                case []:
                    break;
                case ["/quit", ..]:
                    return false;
                case ["/help", ..]:
                    Print(Help);
                    break;
                case ["/who", ..]:
                    ShowWho();
                    break;
                case ["/dm", var name, var text]:
                    await WhisperAsync(name, text);
                    break;
                case ["/leave", ..]:
                    await _node.LeaveAsync();
                    Print("You left. /join <address> brings you back.");
                    break;
                case ["/join", var address]:
                    await JoinAsync(address);
                    break;
                case [['/', ..], ..]:
                    Print($"'{line}' is not a command. /help lists them.");
                    break;
                default:
                    await SayAsync(line.Trim());
                    break;
            }
        }
        catch (GossipException e)
        {
            Print(e.Message);
        }

        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _announcing;
    }

    private async Task SayAsync(string text)
    {
        var result = await _node.Messages.SendAsync(Target.All, new Said(text));
        if (result.IsEmpty)
        {
            Print("Nobody else is here.");
        }

        Report(result);
    }

    private async Task WhisperAsync(string name, string text)
    {
        var found = Find(name);
        switch (found)
        {
            case []:
                Print($"Nobody here is called '{name}'; /who lists who is here.");
                break;
            case [{ IsLocal: true }]:
                Print("That is you.");
                break;
            case [var member]:
                Report(await _node.Messages.SendAsync(Target.Node(member.Id), new Whispered(text)));
                break;
            default:
                Print($"{found.Length} people are called '{name}': write {string.Join(" or ", found.Select(FullName))} instead.");
                break;
        }
    }

    private async Task JoinAsync(string address)
    {
        var result = (await _node.JoinAsync([address]))[0];
        Print(result.Succeeded ? $"You joined through {address}." : result.Error!.Message);
    }

    private void ShowWho()
    {
        foreach (var member in People())
        {
            Print($"  {FullName(member)} at {member.Address}{(member.IsLocal ? " (you)" : "")}");
        }
    }

    private void Report(SendResult result)
    {
        foreach (var failed in result.Targets.Where(target => !target.Succeeded))
        {
            Print($"({NameOf(failed.Target.Id)} did not get it: {failed.Error})");
        }
    }

    private ClusterMember[] Find(string name) =>
        [.. People().Where(member => member.Metadata.ConvertOr(NameKey, "") == name || FullName(member) == name)];

    private IEnumerable<ClusterMember> People() => _node.View.WithMetadata(NameKey);

    private string NameOf(NodeId id) => _node.View.Find(id) is { } member ? NameOf(member) ?? id.Prefix : id.Prefix;

    private static string? NameOf(ClusterMember member) => member.Metadata.TryGet<string>(NameKey, out var name) ? Plain(name) : null;

    private static string FullName(ClusterMember member) => $"{NameOf(member)}{Distinction}{member.Id.Prefix}";

    /// <summary>Removes control and format characters, so that text from others cannot start a new line or control the terminal.</summary>
    private static string Plain(string text) => string.Concat(text.Where(c => char.GetUnicodeCategory(c) is not (UnicodeCategory.Control or UnicodeCategory.Format)));

    private void Print(string text) => _output.WriteLine(text);
}
