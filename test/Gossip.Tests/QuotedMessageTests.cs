using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>Users search the manual for a message, and their tests wait for some, so the quotations must match the code.</summary>
public sealed partial class QuotedMessageTests
{
    private static readonly string[] Folders = ["docs/orleans", "docs/operations", "docs/features", "docs/web", "docs/reference"];
    private static readonly string[] NotMessages = ["empty your cache", "what is your load?", "an order was created", "Without Orleans", "Orleans alone"];

    /// <summary>The library's source, with the parts of each long string joined.</summary>
    internal static string Code { get; } =
        Joint().Replace(string.Concat(DocumentationLinkTests.FilesIn("src", "*.cs").Select(static path => RepositoryFile.Read(path))), "");

    private static IEnumerable<string> Pages =>
        Folders.SelectMany(static folder => DocumentationLinkTests.FilesIn(folder, "*.md"))
            .Append("README.md")
            .Select(static page => RepositoryFile.Read(page));

    [Fact]
    public void Messages_that_the_manual_quotes_are_in_the_code()
    {
        var quotes = Pages.SelectMany(static page => Quote().Matches(CodeBlock().Replace(page, ""))).Select(static quote => quote.Groups["text"].Value);
        var parts = quotes.Except(NotMessages, StringComparer.Ordinal).SelectMany(static text => Inserted().Split(text)).ToList();

        Assert.Contains("has restarted empty", parts);
        Assert.All(parts, static part => Assert.True(Code.Contains(part.Trim(), StringComparison.Ordinal), part));
    }

    [Fact]
    public void Log_lines_that_the_manual_shows_fit_the_message_of_their_event()
    {
        var lines = Pages.SelectMany(static page => LogLine().Matches(page)).ToList();

        Assert.NotEmpty(lines);
        Assert.All(lines, static line => Assert.Matches(PatternOf(line.Groups["id"].Value), line.Groups["text"].Value));
    }

    /// <summary>Released manuals tell tests to wait for these words, after "table" or "lock store".</summary>
    [Fact]
    public void Message_about_new_voters_keeps_its_words() =>
        Assert.Contains("\"The {Register} is now kept by these voters: {Configuration}.\"", Code, StringComparison.Ordinal);

    private static string PatternOf(string eventId)
    {
        var template = Template().Matches(Code).Single(template => template.Groups["id"].Value == eventId).Groups["text"].Value;
        return $"^{string.Join(".+", Placeholder().Split(template).Select(Regex.Escape))}$";
    }

    [GeneratedRegex(@"""\s+\+ \$?""")]
    private static partial Regex Joint();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    /// <summary>A message in running text or a table, which has blanks.</summary>
    [GeneratedRegex(@"(?<=[\s(|])""(?<text>[^""`|\n]+ [^""`|\n]+)""(?=[\s,.;|])")]
    private static partial Regex Quote();

    /// <summary>The parts that are inserted into a message: numbers, addresses, and parts that the page omits.</summary>
    [GeneratedRegex(@"\(?…\)?|\d[\d.:]*")]
    private static partial Regex Inserted();

    [GeneratedRegex(@"^\w+: Gossip\[(?<id>\d+)\] (?<text>[^\r\n]+)", RegexOptions.Multiline)]
    private static partial Regex LogLine();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?<id>\d+),\s+LogLevel\.\w+,\s+""(?<text>[^\n]+)""\)\]\s+public static")]
    private static partial Regex Template();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder();
}
