using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>Keeps test/Guarantees.md true: it quotes every promise of the manual, and names tests that exist.</summary>
public sealed partial class GuaranteeListTests
{
    private static readonly string List = RepositoryFile.Read("test", "Guarantees.md");

    [Fact]
    public void List_quotes_the_guarantees_of_locks_and_the_store() => AssertQuoted(
        string.Join('|', Rows(Section(RepositoryFile.Read("docs", "features", "coordination.md"), "Guarantees")).SelectMany(static cells => cells[1..])),
        "Locks and the store");

    [Fact]
    public void List_quotes_the_section_on_voters() => AssertQuoted(Section(RepositoryFile.Read("docs", "internals", "voters.md"), "Promises"), "Voters");

    [Fact]
    public void Each_sentence_names_tests_that_exist()
    {
        var sources = Directory.EnumerateFiles(Path.Combine(RepositoryFile.Folder, "test"), "*.cs", SearchOption.AllDirectories)
            .ToLookup(static file => Path.GetFileName(file).Split('.')[0]);

        Assert.All(Rows(Section(List, "Locks and the store")).Concat(Rows(Section(List, "Voters"))), cells => Assert.All(
            cells[1].Split(", ").Select(static name => name.Trim('`').Split('.')),
            name => Assert.Contains(sources[name[0]], file => File.ReadAllText(file).Contains($" {name[1]}(", StringComparison.Ordinal))));
    }

    private static void AssertQuoted(string manual, string heading)
    {
        var rest = Blanks().Replace(Label().Replace(Link().Replace(manual, "$1"), ""), " ");
        foreach (var sentence in Rows(Section(List, heading)).Select(static cells => cells[0]))
        {
            rest = rest.TrimStart(' ', '.', ';', '|');
            Assert.StartsWith(sentence, rest, StringComparison.Ordinal);
            rest = rest[sentence.Length..];
        }

        Assert.Equal("", rest.Trim(' ', '.', '|'));
    }

    private static string Section(string page, string heading) => page.ReplaceLineEndings("\n").Split($"\n## {heading}\n")[1].Split("\n## ")[0];

    /// <summary>The cells of a table, without its head.</summary>
    private static IEnumerable<string[]> Rows(string text) =>
        text.Split('\n').Where(static line => line.StartsWith('|')).Skip(2).Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]);

    [GeneratedRegex(@"\[([^\]]*)\]\([^)]*\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^\* \*\*[^*]*\*\*", RegexOptions.Multiline)]
    private static partial Regex Label();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();
}
