using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>test/kubernetes/run takes its commands from the manual, but needs a cluster. These tests notice a difference without one.</summary>
public sealed partial class KubernetesPageTests
{
    [Fact]
    public void Each_command_that_the_script_takes_is_on_the_page_once()
    {
        var commands = ReadCommands();
        var calls = ReadCalls();

        Assert.NotEmpty(calls);
        Assert.All(calls, call => Assert.Single(commands, call.Takes));
    }

    [Fact]
    public void Each_command_of_the_page_is_run_by_the_script()
    {
        var calls = ReadCalls();

        Assert.All(ReadCommands(), command => Assert.Contains(calls, call => call.Takes(command)));
    }

    private static List<Call> ReadCalls() =>
        [
            .. ManualCall().Matches(RepositoryFile.Read("test", "kubernetes", "run"))
                .Select(static call => new Call(call.Groups["heading"].Value, call.Groups["end"].Value)),
        ];

    private static List<Command> ReadCommands()
    {
        List<Command> commands = [];
        var heading = "";
        foreach (var line in RepositoryFile.Read("docs", "operations", "kubernetes.md").Split('\n'))
        {
            if (line.StartsWith('#'))
            {
                heading = line.TrimStart('#').Trim();
            }
            else if (line.StartsWith("kubectl ", StringComparison.Ordinal))
            {
                commands.Add(new Command(heading, line.Split(" #")[0].Trim()));
            }
        }

        return commands;
    }

    [GeneratedRegex(@"\bmanual '(?<heading>[^']+)' '(?<end>[^']+)'")]
    private static partial Regex ManualCall();

    private sealed record Command(string Heading, string Line);

    private sealed record Call(string Heading, string End)
    {
        public bool Takes(Command command) => command.Heading == Heading && command.Line.EndsWith($" {End}", StringComparison.Ordinal);
    }
}
