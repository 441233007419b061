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
        Assert.Matches(@"(?s)full:\s+needs: version\s+uses: \S+/nightly\.yml.*push:\s+needs: \[full,", File.ReadAllText(Path.Combine(Folder, "publish.yml")));
        Assert.Matches(@"uses: \S+/build\.yml", File.ReadAllText(Path.Combine(Folder, "nightly.yml")));
    }

    [Theory]
    [InlineData("change_stages", "build.yml")]
    [InlineData("further_stages", "build.yml", "nightly.yml")]
    public void Each_stage_runs_on_Linux(string list, params string[] workflows)
    {
        var stages = Regex.Match(File.ReadAllText(Path.Combine(Build.Checkout, ".ci", "stages")), $"{list}='(.+)'").Groups[1].Value.Split(' ');
        var linuxJobs = string.Concat(workflows.Select(static workflow => File.ReadAllText(Path.Combine(Folder, workflow)).Split("  portable:")[0]));

        Assert.Empty(stages.Except(Stages().Matches(linuxJobs).SelectMany(static match => match.Groups["names"].Value.Split(' '))));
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

    /// <summary>The arguments of <c>.ci/run</c>, or a row of a matrix.</summary>
    [GeneratedRegex(@"(?:\.ci/run| {10}-) (?<names>[a-z ]+)\r?\n")]
    private static partial Regex Stages();

    [GeneratedRegex(@"ToolPackageRuntimeIdentifiers: (?<ids>\S+)")]
    private static partial Regex PlatformList();

    [GeneratedRegex(@"\{ rid: (?<id>[\w-]+),")]
    private static partial Regex Platform();
}
