using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Prints a tab-completion script for a shell, and implements the hidden command that the script calls.</summary>
internal static class CompletionVerb
{
    public const string CompleteCommand = "complete";

    private const string Bash = """
        _gossip() {
          local IFS=$'\n'
          COMPREPLY=($(compgen -W "$(gossip complete "$COMP_POINT" "$COMP_LINE" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o default -F _gossip gossip
        """;

    private const string Zsh = """
        #compdef gossip
        (( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
        _gossip() {
          local -a words_found
          words_found=("${(@f)$(gossip complete "$CURSOR" "$BUFFER" 2>/dev/null)}")
          compadd -a words_found
        }
        compdef _gossip gossip
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName gossip -ScriptBlock {
          param($word, $line, $position)
          gossip complete $position "$line" | ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
        }
        """;

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "The shell" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "pwsh");
        return new Verb(
            "completion",
            "Print a tab-completion script for a shell.",
            RunAsync,
            "gossip completion bash >> ~/.bashrc",
            "gossip completion zsh >> ~/.zshrc",
            "gossip completion pwsh >> $PROFILE")
        {
            shell,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            await call.Terminal.Output.WriteLineAsync(call.Get(shell) switch { "bash" => Bash, "zsh" => Zsh, _ => PowerShell });
            return ExitCode.Success;
        }
    }

    /// <summary>Creates the hidden <c>complete</c> command, which the completion scripts call.</summary>
    public static Command CreateCompleteCommand(Command root)
    {
        var position = new Argument<int>("POSITION");
        var line = new Argument<string>("LINE");
        return new Verb(CompleteCommand, "Print the completions for a cursor position in a command line.", RunAsync)
        {
            Hidden = true,
            Arguments = { position, line },
        };

        async Task<int> RunAsync(VerbContext call)
        {
            foreach (var word in GetCompletions(root, call.Get(line), call.Get(position)))
            {
                await call.Terminal.Output.WriteLineAsync(word);
            }

            return ExitCode.Success;
        }
    }

    /// <summary>Gets the completions for a cursor position in a command line.</summary>
    public static IEnumerable<string> GetCompletions(Command root, string line, int position)
    {
        // PowerShell trims trailing spaces from the line, so the cursor can be past its end.
        var text = position > line.Length ? line + ' ' : line[..Math.Max(0, position)];
        var word = text[(text.LastIndexOf(' ') + 1)..];
        return root.Parse(text, GossipCommand.ParserSettings)
            .GetCompletions(text.Length)
            .Select(static item => item.Label)
            .Where(label => label.StartsWith(word, StringComparison.OrdinalIgnoreCase));
    }
}
