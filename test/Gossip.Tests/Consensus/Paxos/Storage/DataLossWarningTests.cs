using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

public sealed partial class DataLossWarningTests
{
    [Fact]
    public void Every_message_that_advises_giving_up_a_directory_says_what_is_lost()
    {
        var statements = Directory.EnumerateFiles(Path.Combine(RepositoryFile.Folder, "src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(static file =>
                string.Concat(File.ReadLines(file).Select(static line => line.Trim()).Where(static line => !line.StartsWith("//", StringComparison.Ordinal))
                    .Select(static line => line.EndsWith(';') ? line + '\n' : line)).Split('\n'))
            .Where(static statement => Advice().IsMatch(statement))
            .ToList();

        Assert.NotEmpty(statements);
        Assert.All(statements, static statement => Assert.Contains("DataLossWarning.OfDirectory", statement, StringComparison.Ordinal));
    }

    [GeneratedRegex(
        @"\b(remove|delete|move) (its|their|the|this)( node's)?( data)? director|an empty directory|directory[^""]*an empty one", RegexOptions.IgnoreCase)]
    private static partial Regex Advice();
}
