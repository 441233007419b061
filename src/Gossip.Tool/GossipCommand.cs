using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Gossip.Tool;

/// <summary>The tool as a function: arguments in, an exit code out.</summary>
internal static class GossipCommand
{
    /// <summary>The parser's settings. Response files (@file) are off, because the content of a message may begin with @.</summary>
    public static ParserConfiguration Parsing { get; } = new() { ResponseFileTokenReplacer = null };

    /// <summary>Runs one command line.</summary>
    /// <param name="arguments">The arguments, without the name of the program.</param>
    /// <param name="terminal">The input and the output.</param>
    /// <param name="interrupts">The source of Ctrl+C.</param>
    /// <param name="shell">The call of the command <c>shell</c>, if this command is one of its lines; otherwise null.</param>
    /// <param name="cancellationToken">Ends the command.</param>
    /// <returns>The exit code; see <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, Interrupts interrupts, Call? shell = null, CancellationToken cancellationToken = default)
    {
        var settings = new NodeSettings();
        var parsed = Commands(settings, isShell: shell is not null).Parse(arguments.Count == 0 ? ["--help"] : arguments, Parsing);
        var invocation = new ToolInvocation(settings, terminal, interrupts, shell);
        if (parsed.Action is ParseErrorAction wrong)
        {
            wrong.ShowHelp = false;
            invocation.Output = terminal.Error; // for the suggestions after a misspelled command
        }

        var running = interrupts.Begin(cancellationToken);
        try
        {
            var code = await parsed.InvokeAsync(invocation, running.Token);
            return parsed.Action is ParseErrorAction ? ExitCode.Usage : code;
        }
        finally
        {
            interrupts.End();
        }
    }

    /// <summary>Creates all commands.</summary>
    /// <param name="settings">The options of the tool's own node.</param>
    /// <param name="isShell">Whether they are for the lines of a shell, which already has the options of its node.</param>
    public static Command Commands(NodeSettings settings, bool isShell)
    {
        var root = new Command("gossip", "Shows and uses a cluster of Orleans.Gossip.")
        {
            MembersVerb.Create(),
            ExplainVerb.Create(),
            WatchVerb.Create(),
            TopVerb.Create(),
            TagsVerb.Create(),
            MetaVerb.Create(),
            SendVerb.Create(),
            RequestVerb.Create(),
            HandleVerb.Create(),
            PublishVerb.Create(),
            SubscribeVerb.Create(),
            StoreVerb.Create(),
            LockVerb.Create(),
            LeaderVerb.Create(),
            TableVerb.Create(),
            KeysVerb.Create(),
            DoctorVerb.Create(),
            AgentVerb.Create(),
        };
        root.Add(CommonOptions.Json);
        root.Add(CommonOptions.Timeout);
        if (!isShell)
        {
            foreach (var option in settings.All)
            {
                root.Add(option);
            }

            root.Add(ShellVerb.Create());
            root.Add(CompletionVerb.Create());
            root.Add(CompletionVerb.CreateAnswer(root));
            root.Add(CommonOptions.Verbose);
            root.Add(new VersionOption());
        }

        var help = new HelpOption { Recursive = true };
        help.Action = new HelpWithExamples((HelpAction)help.Action!);
        root.Add(help);
        return root;
    }
}

/// <summary>What a command needs of the process that runs it.</summary>
internal sealed class ToolInvocation : InvocationConfiguration
{
    public ToolInvocation(NodeSettings settings, Terminal terminal, Interrupts interrupts, Call? shell)
    {
        (Settings, Terminal, Interrupts, Shell) = (settings, terminal, interrupts, shell);
        (Output, Error) = (terminal.Output, terminal.Error);
        EnableDefaultExceptionHandler = false; // a fault of the tool shows its stack trace
        ProcessTerminationTimeout = null; // Interrupts handles Ctrl+C
    }

    public NodeSettings Settings { get; }

    public Terminal Terminal { get; }

    public Interrupts Interrupts { get; }

    /// <summary>The call of the command <c>shell</c>, if this command is one of its lines; otherwise null.</summary>
    public Call? Shell { get; }
}

/// <summary>Adds the examples of a command to its help. For a group of commands, these are the first example of each.</summary>
internal sealed class HelpWithExamples(HelpAction inner) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        inner.Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        output.WriteLine("Examples:");
        foreach (var example in Examples(parseResult.CommandResult.Command))
        {
            output.WriteLine($"  {example}");
        }

        output.WriteLine();
        return ExitCode.Success;
    }

    private static IEnumerable<string> Examples(Command command) => command is Verb { Examples.Count: > 0 } verb
        ? verb.Examples
        : command.Subcommands.Where(static inner => !inner.Hidden).SelectMany(static inner => Examples(inner).Take(1));
}
