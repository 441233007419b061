using System.CommandLine;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The command lines of the help and of the documentation are valid.</summary>
[Real]
public sealed partial class ExamplesTests
{
    private static readonly Command Root = GossipCommand.CreateRootCommand(new NodeSettings(), isShell: false);

    public static TheoryData<string> Verbs => [.. All(Root).Where(static verb => verb.Action is not null && !verb.Hidden).Select(Path)];

    [Theory]
    [MemberData(nameof(Verbs))]
    public void Help_of_a_verb_has_valid_examples(string path)
    {
        var verb = Assert.IsType<Verb>(All(Root).Single(verb => Path(verb) == path));

        Assert.NotEmpty(verb.Examples);
        Assert.All(verb.Examples, example => Assert.Equal(verb, Parse(example).CommandResult.Command));
    }

    [Theory]
    [InlineData("gossip members")]
    [InlineData("gossip keys add - < new.key", "keys")]
    [InlineData("gossip store set color blue", "store")]
    [InlineData("gossip table recover", "table")]
    [InlineData("gossip tags add canary --node 8b1c", "tags")]
    [InlineData("gossip meta get load", "meta")]
    public async Task Help_of_a_group_has_an_example_of_each_verb(string example, params string[] group)
    {
        var result = await new ToolRun([.. group, "--help"]).EndAsync();

        Assert.Equal(ExitCode.Success, result.ExitCode);
        Assert.Contains($"  {example}{Environment.NewLine}", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gossip keys ")]
    [InlineData("gossip keys")] // as PowerShell passes it
    public void Next_word_is_completed(string line) => Assert.Contains("generate", CompletionVerb.GetCompletions(Root, line, "gossip keys ".Length));

    [Fact]
    public async Task Completion_script_is_valid()
    {
        SystemShell.SkipOnWindows();
        var script = (await new ToolRun(["completion", "bash"]).EndAsync()).Output;

        Assert.Equal((0, "", ""), await TestProcess.RunAsync(new ProcessStartInfo("bash", "-n"), script));
    }

    [Theory]
    [InlineData("docs/orleans/storage.md")]
    [InlineData("docs/operations/security.md")]
    [InlineData("docs/reference/tool.md")]
    [InlineData("docs/orleans/recovery.md")]
    [InlineData("docs/orleans/production.md")]
    [InlineData("docs/orleans/tutorial.md")]
    [InlineData("src/Gossip.Tool/README.md")]
    public void Command_lines_of_a_page_are_valid(string page)
    {
        var lines = CommandLine().Matches(RepositoryFile.Read(page)).Select(static line => line.Value).ToList();

        Assert.NotEmpty(lines);
        Assert.All(lines, static line => Parse(line));
    }

    private static ParseResult Parse(string line)
    {
        var parsed = Root.Parse([.. CommandLineSplitter.Split(ForShell().Replace(line, "")).Skip(1)]);
        Assert.Empty(parsed.Errors.Select(static error => error.Message));
        return parsed;
    }

    private static IEnumerable<Command> All(Command command) => command.Subcommands.SelectMany(All).Prepend(command);

    private static string Path(Symbol symbol) => symbol.Parents.FirstOrDefault() is { } parent ? $"{Path(parent)} {symbol.Name}" : symbol.Name;

    [GeneratedRegex("^gossip .+$", RegexOptions.Multiline)]
    private static partial Regex CommandLine();

    /// <summary>What the shell itself reads: comments, files and pipes.</summary>
    [GeneratedRegex(@" (#|>|<|\|).*$")]
    private static partial Regex ForShell();
}
