using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>Checks that what the documentation and the code refer to exists: pages, headings and source files.</summary>
public sealed partial class DocumentationLinkTests
{
    private static readonly string Root = RepositoryFile.Folder;

    public static TheoryData<string> Pages =>
        [
            .. FilesIn("", "*.md", deep: false).Concat(FilesIn("docs", "*.md")).Concat(FilesIn("src", "*.md")).Concat(FilesIn("samples", "*.md")),
            "bench/README.md",
            "test/README.md",
        ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_of_a_page_lead_to_files_and_headings(string page)
    {
        var folder = Path.GetDirectoryName(page)!;
        var broken = Link().Matches(RepositoryFile.Read(page)).Select(link => link.Groups["to"].Value)
            .Where(to => !to.Contains("://", StringComparison.Ordinal) && !Exists(to.StartsWith('#') ? page + to : Path.Combine(folder, to)));

        Assert.Empty(broken);
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Source_files_that_a_page_names_exist(string page)
    {
        var missing = SourceFile().Matches(RepositoryFile.Read(page)).Select(name => name.Groups["path"].Value)
            .Where(path => !File.Exists(Path.Combine(Root, "src", "Gossip", path)) && !File.Exists(Path.Combine(Root, path)));

        Assert.Empty(missing);
    }

    [Fact]
    public void Pages_that_the_code_names_exist()
    {
        var broken = from source in FilesIn("src", "*.cs").Concat(FilesIn("samples", "*.cs")).Concat(FilesIn("test", "*.cs")).Concat(FilesIn("bench", "*.cs"))
                     from Match page in Page().Matches(RepositoryFile.Read(source))
                     where !Exists(page.Value)
                     select $"{source}: {page.Value}";

        Assert.Empty(broken);
    }

    [Fact]
    public void Worked_example_of_a_test_is_the_test_that_runs() => Assert.Contains(
        RepositoryFile.Read("test", "README.md").Split("```csharp")[1].Split("```")[0],
        RepositoryFile.Read("test", "Gossip.Tests", "Node", "TagRemovalTests.cs"),
        StringComparison.Ordinal);

    [Fact]
    public void Headings_that_messages_name_exist()
    {
        var links =
            NamedHeading().Matches(QuotedMessageTests.Code).Select(static name => $"{name.Groups["page"]}#{Anchor(name.Groups["text"].Value)}").ToList();

        Assert.NotEmpty(links);
        Assert.All(links, static link => Assert.True(Exists(link), link));
    }

    internal static IEnumerable<string> FilesIn(string folder, string pattern, bool deep = true) =>
        Directory.EnumerateFiles(Path.Combine(Root, folder), pattern, deep ? SearchOption.AllDirectories : SearchOption.TopDirectoryOnly)
            .Select(path => Path.GetRelativePath(Root, path).Replace('\\', '/'))
            .Where(path => !path.Contains("/bin/", StringComparison.Ordinal) && !path.Contains("/obj/", StringComparison.Ordinal));

    private static bool Exists(string link)
    {
        var (path, heading) = link.Split('#') is [var file, var anchor] ? (file, anchor) : (link, "");
        return Path.Exists(Path.Combine(Root, path))
            && (heading.Length == 0 || Heading().Matches(RepositoryFile.Read(path)).Any(line => Anchor(line.Groups["text"].Value) == heading));
    }

    /// <summary>The name that web pages give a heading: small letters, without punctuation, hyphens for blanks.</summary>
    private static string Anchor(string heading) => Punctuation().Replace(heading.Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\]\((?<to>[^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\\""(?<text>[^""\n]+)\\"" in (?<page>docs/[\w/-]+\.md)")]
    private static partial Regex NamedHeading();

    [GeneratedRegex(@"`(?<path>[\w.-]+(/[\w.-]+)+\.cs)`")]
    private static partial Regex SourceFile();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex Page();

    [GeneratedRegex(@"^#+ (?<text>.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\s-]")]
    private static partial Regex Punctuation();
}
