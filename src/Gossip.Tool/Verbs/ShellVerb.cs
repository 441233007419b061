using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Runs the tool's commands at an interactive prompt. The commands share one node, which runs until the shell exits.</summary>
internal static class ShellVerb
{
    public static Command Create()
    {
        var isMember = new Option<bool>("--member") { Description = "Join as a member, not a client. A member has tags and metadata, and receives messages" };
        return new Verb(
            "shell",
            "Type commands at a prompt, without the `gossip` prefix. They share one node.",
            RunAsync,
            "gossip shell --seed 10.0.0.4",
            "gossip shell --member",
            "gossip shell < commands.txt")
        {
            isMember,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = call.Get(isMember) ? await call.Nodes.StartMemberAsync(static _ => { }, static _ => { }, call.Token) : await call.JoinAsync();
            var commands = GossipCommand.CreateRootCommand(call.Invocation.Settings, isShell: true);
            var editor = new LineEditor(
                static () => Console.ReadKey(intercept: true), call.Terminal.Output, call.Terminal.Width ?? Terminal.DefaultWidth, (line, position) =>
                    Complete(node, commands, line, position));
            call.Output.Hint(
                $"Members of cluster '{call.Nodes.ClusterName}': {MemberHelpers.Members(node).Count(static member => member.IsPresent)}. "
                + "`--help` lists the commands, `exit` ends the shell.");
            var exitCode = ExitCode.Success;
            var usualMode = call.Terminal.IsInteractive ? new TerminalMode() : null;
            while (!call.Token.IsCancellationRequested && await ReadAsync(call, editor) is { } line and not ("exit" or "quit"))
            {
                // .NET leaves echo and line editing off after it has read a key, but a program under `lock` needs them.
                var editingMode = usualMode is null ? null : new TerminalMode();
                usualMode?.Restore();
                exitCode = await RunLineAsync(call, line) ?? exitCode;
                editingMode?.Restore();
            }

            return exitCode;
        }
    }

    private static async Task<string?> ReadAsync(VerbContext call, LineEditor editor)
    {
        if (!call.Terminal.IsInteractive)
        {
            return (await Task.Run(() => BoundedInputReader.OfShellLine.ReadLine(call.Terminal.Input), call.Token).WaitAsync(call.Token))?.Trim();
        }

        // At the prompt, Ctrl+C clears the line. While a command is running, Ctrl+C cancels the command.
        Console.TreatControlCAsInput = true;
        try
        {
            return (await Task.Run(editor.Read).WaitAsync(call.Token))?.Trim(); // reading a key cannot be cancelled, but SIGTERM must end the shell
        }
        finally
        {
            Console.TreatControlCAsInput = false;
        }
    }

    private static async Task<int?> RunLineAsync(VerbContext call, string line)
    {
        try
        {
            return line.Length == 0 || line.StartsWith('#')
                ? null
                : await GossipCommand.RunAsync(CommandLineSplitter.Split(line), call.Terminal, call.Invocation.Interrupts, call, call.Token);
        }
        catch (ToolException e)
        {
            await call.Terminal.Error.WriteLineAsync(e.Message);
            return e.ExitCode;
        }
    }

    /// <summary>Completes commands, options and nodes.</summary>
    private static IEnumerable<string> Complete(GossipNode node, Command commands, string line, int position)
    {
        var before = line[..(line.LastIndexOf(' ') + 1)].TrimEnd();
        return before == "explain" || before.EndsWith(" --node", StringComparison.Ordinal) || before.EndsWith(" -n", StringComparison.Ordinal)
            ? MemberHelpers.Members(node).Select(static member => AsWord(member.Id))
            : CompletionVerb.GetCompletions(commands, line, position);

        // A member chooses its own name, which must not become several arguments or an option.
        static string AsWord(NodeId id) =>
            id.DisplayName is var name && !name.StartsWith('-')
            && name.All(static c => char.IsLetterOrDigit(c) || "-_.:~".Contains(c, StringComparison.Ordinal))
                ? name
                : id.Prefix;
    }
}
