using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Node.Diagnostics;

/// <summary>Alerts match log messages by their event ids.</summary>
public sealed partial class EventIdTests
{
    [Theory]
    [InlineData("Gossip")]
    [InlineData("Orleans.Clustering.Gossip")]
    public void Event_ids_of_a_package_are_unique(string package)
    {
        var ids = Sources(package).SelectMany(Ids).ToArray();

        Assert.NotEmpty(ids);
        Assert.Empty(ids.GroupBy(id => id).Where(group => group.Count() > 1).Select(group => group.Key));
    }

    [Fact]
    public void Event_ids_of_a_file_rise()
    {
        Assert.All(Sources("Gossip"), file => Assert.Equal(Ids(file).Order(), Ids(file)));
    }

    [Fact]
    public void Event_ids_are_in_the_table_of_the_documentation()
    {
        var ranges = RangePattern().Matches(RepositoryFile.Read("docs", "operations", "monitoring.md"))
            .Select(match => (First: Number(match.Groups[1]), Last: Number(match.Groups[2])))
            .ToArray();

        Assert.All(Sources("Gossip").SelectMany(Ids), id => Assert.Single(ranges, range => range.First <= id && id <= range.Last));
    }

    private static IEnumerable<string> Sources(string package) =>
        Directory.EnumerateFiles(Path.Combine(RepositoryFile.Folder, "src", package), "*.cs", SearchOption.AllDirectories);

    private static IEnumerable<int> Ids(string file) => IdPattern().Matches(File.ReadAllText(file)).Select(match => Number(match.Groups[1]));

    private static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\[LoggerMessage\((?:EventId = )?(\d+)")]
    private static partial Regex IdPattern();

    [GeneratedRegex(@"^\| (\d+)–(\d+) \|", RegexOptions.Multiline)]
    private static partial Regex RangePattern();
}
