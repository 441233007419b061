using System.Diagnostics;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// The build holds the code against <c>PublicAPI.Shipped.txt</c>. This holds those files against a release, so that deleting a line hides no break.
/// </summary>
[Long]
public sealed class ReleasedApiTests
{
    [Theory]
    [InlineData("e6051433")]
    [InlineData("b48185ed")]
    [InlineData("5d15f8a9")]
    [InlineData("89310ef3")]
    [InlineData("22ef1546")]
    [InlineData("8eea0a82")]
    [InlineData("ea7afca1")]
    [InlineData("0fecc956")]
    public async Task Every_public_member_of_a_release_is_still_shipped(string commit)
    {
        var (exitCode, released, errors) = await TestProcess.RunAsync(
            new ProcessStartInfo("git", ["-C", RepositoryFile.Folder, "grep", "-h", "", commit, "--", "src/*/PublicAPI.*.txt"]));
        Skipping.Unless(exitCode == 0, $"Clone the repository with its history. {errors}");
        var lines = Directory.GetFiles(Path.Combine(RepositoryFile.Folder, "src"), "PublicAPI.*.txt", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .ToHashSet();

        Assert.DoesNotContain(
            released.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            member => !lines.Contains(member) || lines.Contains($"*REMOVED*{member}"));
    }
}
