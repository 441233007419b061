using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests;

/// <summary>Readers copy examples, so none may trust another node's text. This finds the mistake only within one line.</summary>
public sealed partial class ExampleInputTests
{
    private static readonly (string Folder, string Pattern)[] Examples = [("docs", "*.md"), ("src", "*.md"), ("samples", "*.md"), ("samples", "*.cs")];

    [Fact]
    public void No_example_uses_received_text_as_a_path_query_or_command() => Assert.Empty(Examples
        .SelectMany(static kind => Directory.GetFiles(Path.Combine(RepositoryFile.Folder, kind.Folder), kind.Pattern, SearchOption.AllDirectories))
        .Append(Path.Combine(RepositoryFile.Folder, "README.md"))
        .SelectMany(File.ReadLines)
        .SelectMany(static line => Misuse().Matches(line))
        .Select(static match => match.Value));

    [GeneratedRegex(@"(\b(File|Directory|Path|Process)\.\w+|new (File\w+|ProcessStartInfo|Uri|\w+Command)|SqlRaw\w*)\(.*\.(Headers|Metadata|Topic|ReadText)\b")]
    private static partial Regex Misuse();
}
