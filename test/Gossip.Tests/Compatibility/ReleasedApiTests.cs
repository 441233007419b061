using System.Diagnostics;
using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// The build holds the code against <c>PublicAPI.Shipped.txt</c>. This holds those files against the last release, so that deleting a line hides no break.
/// </summary>
[Long]
public sealed partial class ReleasedApiTests
{
    [Fact]
    public async Task Public_member_of_the_last_release_is_shipped_or_has_an_upgrade_step()
    {
        var (exitCode, released, errors) = await TestProcess.RunAsync(
            new ProcessStartInfo("git", ["-C", RepositoryFile.Folder, "grep", "-h", "", ReleasedSource.Last, "--", "src/*/PublicAPI.*.txt"]));
        Skipping.Unless(exitCode == 0, $"Clone the repository with its history. {errors}");
        var lines = Directory.GetFiles(Path.Combine(RepositoryFile.Folder, "src"), "PublicAPI.*.txt", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .ToHashSet();
        var steps = RepositoryFile.Read("CHANGELOG.md").Split("\n### Upgrading from ")[1].Split("\n## ")[0];

        var removed = released.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(member => !lines.Contains(member) || lines.Contains($"*REMOVED*{member}"));

        Assert.All(removed, member => Assert.Contains(MemberName().Match(member).Groups[1].Value, steps, StringComparison.Ordinal));
    }

    /// <summary>Finds the last part of the name in a line of an API file.</summary>
    [GeneratedRegex(@"(\w+)(<[^(]*>)?(\.get|\.set|\.init|\(| ->| =|$)")]
    private static partial Regex MemberName();
}
