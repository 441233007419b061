using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>The tool's entry point: runs a command line and returns its exit code.</summary>
internal static class GossipCommand
{
    /// <summary>The parser's settings. Response files (@file) are off, because the content of a message may begin with @.</summary>
    public static ParserConfiguration ParserSettings { get; } = new() { ResponseFileTokenReplacer = null };

    /// <summary>Runs one command line.</summary>
    /// <param name="arguments">The arguments, without the name of the program.</param>
    /// <param name="terminal">The input and the output.</param>
    /// <param name="interrupts">The source of Ctrl+C.</param>
    /// <param name="shell">The enclosing <c>gossip shell</c> call if this command was entered in a shell; otherwise null.</param>
    /// <param name="cancellationToken">Ends the command.</param>
    /// <returns>The exit code; see <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments, Terminal terminal, CtrlCHandler interrupts, VerbContext? shell = null, CancellationToken cancellationToken = default)
    {
        var settings = new NodeSettings();
        var parsed = CreateRootCommand(settings, isShell: shell is not null).Parse(arguments.Count == 0 ? ["--help"] : arguments, ParserSettings);
        if (parsed.Action is not HelpWithExamples && MisspeltOptions.Find(parsed, arguments) is { } misspelt)
        {
            await terminal.Error.WriteLineAsync(
                $"'{UntrustedText.Clean(misspelt, UntrustedText.MaxQuoted)}' is not an option of `{parsed.CommandResult.Command.Name}`; --help lists them. "
                + "To pass it as an argument, put it after all options and --.",
                CancellationToken.None);
            return ExitCode.Usage;
        }

        if (parsed.Action is not (HelpWithExamples or ParseErrorAction) && EmptyArgumentCheck.Find(parsed) is { } empty)
        {
            await terminal.Error.WriteLineAsync($"{empty} Give it a value. In a script, check that its variable is set.", CancellationToken.None);
            return ExitCode.Usage;
        }

        var invocation = new ToolInvocation(settings, terminal, interrupts, shell);
        if (parsed.Action is ParseErrorAction parseError)
        {
            parseError.ShowHelp = false;
            invocation.Output = terminal.Error; // for the suggestions after a misspelled command
        }

        var cancellation = interrupts.Begin(cancellationToken);
        try
        {
            var code = await parsed.InvokeAsync(invocation, cancellation.Token);
            return parsed.Action is ParseErrorAction ? ExitCode.Usage : code;
        }
        finally
        {
            interrupts.End();
        }
    }

    /// <summary>Creates all commands.</summary>
    /// <param name="settings">The options of the tool's own node.</param>
    /// <param name="isShell">
    /// Whether the commands are for use inside <c>gossip shell</c>. The node's options are then left out, because the shell has already set them.
    /// </param>
    public static Command CreateRootCommand(NodeSettings settings, bool isShell)
    {
        var root = new Command("gossip", "Inspect and work with an Orleans.Gossip cluster.")
        {
            MembersVerb.Create(),
            SilosVerb.Create(),
            ExplainVerb.Create(),
            OperatorVerbs.Forget(),
            OperatorVerbs.Leave(),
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
            StreamsVerb.Create(),
            LockVerb.Create(),
            LeaderVerb.Create(),
            OperatorVerbs.HandOver(),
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
            root.Add(CompletionVerb.CreateCompleteCommand(root));
            root.Add(CommonOptions.Verbose);
            root.Add(new VersionOption());
        }

        var help = new HelpOption { Recursive = true };
        help.Action = new HelpWithExamples((HelpAction)help.Action!);
        root.Add(help);
        return root;
    }
}

/// <summary>The process-wide context of a command: settings, terminal and Ctrl+C handling.</summary>
internal sealed class ToolInvocation : InvocationConfiguration
{
    public ToolInvocation(NodeSettings settings, Terminal terminal, CtrlCHandler interrupts, VerbContext? shell)
    {
        Settings = settings;
        Terminal = terminal;
        Interrupts = interrupts;
        Shell = shell;
        Output = terminal.Output;
        Error = terminal.Error;
        EnableDefaultExceptionHandler = false; // so that a bug in the tool shows its stack trace
        ProcessTerminationTimeout = null; // Interrupts handles Ctrl+C
    }

    public NodeSettings Settings { get; }

    public Terminal Terminal { get; }

    public CtrlCHandler Interrupts { get; }

    /// <summary>The enclosing <c>gossip shell</c> call if this command was entered in a shell; otherwise null.</summary>
    public VerbContext? Shell { get; }
}

/// <summary>Appends a command's examples to its help. For a group of commands, shows the first example of each subcommand.</summary>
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
