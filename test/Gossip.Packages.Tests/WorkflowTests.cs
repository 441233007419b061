using System.Text.RegularExpressions;
using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Checks the workflows of GitHub Actions, without running them.</summary>
[Real]
public sealed partial class WorkflowTests
{
    private static readonly string Folder = Path.Combine(Build.Checkout, ".github", "workflows");

    [Fact]
    public async Task Workflows_pass_actionlint()
    {
        Skipping.Unless(Workshop.HasProgram("actionlint"), "actionlint is not on PATH.");
        var workflows = Directory.GetFiles(Folder);
        Assert.NotEmpty(workflows);
        Assert.Empty(await Workshop.RunAsync(Build.Checkout, "actionlint", workflows));
    }

    [Fact]
    public void Workflows_test_only_through_the_stages_and_a_release_needs_all()
    {
        Assert.All(Directory.GetFiles(Folder), static workflow => Assert.DoesNotMatch("dotnet (test|run|build|format)", File.ReadAllText(workflow)));
        Assert.Matches(@"os: ubuntu-latest, command: .* \.ci/run }", File.ReadAllText(Path.Combine(Folder, "build.yml")));
        Assert.Matches(@"(?s)build:\s+needs: version\s+uses: \S+/build\.yml.*push:\s+needs: \[build,", File.ReadAllText(Path.Combine(Folder, "publish.yml")));
    }

    /// <summary>The tool cannot be installed on a platform whose package is named, but was never published.</summary>
    [Fact]
    public void Publishing_packs_the_tool_for_each_of_its_platforms()
    {
        var workflow = File.ReadAllText(Path.Combine(Folder, "publish.yml"));
        var named = PlatformList().Match(workflow).Groups["ids"].Value.Split(';');
        var packed = Platform().Matches(workflow).Select(static match => match.Groups["id"].Value);
        Assert.Equal(named.Order(StringComparer.Ordinal), packed.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"ToolPackageRuntimeIdentifiers: (?<ids>\S+)")]
    private static partial Regex PlatformList();

    [GeneratedRegex(@"\{ rid: (?<id>[\w-]+),")]
    private static partial Regex Platform();
}
