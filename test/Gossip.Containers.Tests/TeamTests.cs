using System.Diagnostics;
using System.Xml.Linq;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>
/// Runs the tests of the solution in Programs/Team, which has the projects and images that teams have. It is built from the packages, outside the checkout.
/// <c>GOSSIP_TEAM_TESTS</c> chooses some of its tests by a pattern, such as <c>*Quick*</c>.
/// </summary>
[Long]
public sealed class TeamTests(NodeImage image) : IDisposable
{
    private static readonly string? Packages = Environment.GetEnvironmentVariable("GOSSIP_PACKAGES");

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-team-").FullName;

    private string Solution => Path.Combine(_folder, "Team");

    [Fact]
    [Full]
    public async Task Tests_of_a_teams_solution_pass()
    {
        Skipping.Unless(image.Obstacle is null, $"Containers cannot be run here: {image.Obstacle}");
        Skipping.Unless(Packages is not null, "GOSSIP_PACKAGES names no packages. `.ci/run teams` makes them.");
        await image.BuildBaseImagesAsync(TestContext.Current.CancellationToken);
        await CopySolutionAsync();
        await DotnetAsync("build", "Tests", "--disable-build-servers");

        var pattern = Environment.GetEnvironmentVariable("GOSSIP_TEAM_TESTS") ?? "*";
        var output = await DotnetAsync(
            "artifacts/bin/Tests/debug/Tests.dll", "-noColor", "-parallelMode", "none", "-showLiveOutput", "-reporter", "verbose", "-method", pattern);

        TestContext.Current.SendDiagnosticMessage(output);
        Assert.Matches(@"Total: [1-9]\d*, Errors: 0, Failed: 0, Skipped: 0", output);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task CopySolutionAsync()
    {
        var source = Path.Combine(RepositoryFile.Folder, "test", "Gossip.Containers.Tests", "Programs", "Team");
        foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(Solution, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        // The seeds move to loopback, so that no packet leaves the test's network.
        var page = RepositoryFile.Read("docs", "orleans", "clustering.md");
        var settings = page.Split("```json")[1].Split("```")[0].Replace("10.0.0.", "127.0.0.", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(Solution, "Tests", "production.json"), settings);
        var sources = $"""<configuration><packageSources><add key="gossip" value="{Packages}" /></packageSources></configuration>""";
        await File.WriteAllTextAsync(Path.Combine(_folder, "nuget.config"), sources);
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        var versions = XDocument.Parse(RepositoryFile.Read("Directory.Packages.props"));
        var xunit = versions.Descendants("PackageVersion").Single(static package => package.Attribute("Include")?.Value == "xunit.v3.mtp-off");
        var core = Path.GetFileNameWithoutExtension(Directory.GetFiles(Packages!, "Orleans.Gossip.0.*.nupkg").Single());
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = Solution,
            Environment =
            {
                ["TESTCONTAINERS_RYUK_DISABLED"] = "true",
                ["NUGET_PACKAGES"] = Path.Combine(_folder, "cache"),
                ["NUGET_FALLBACK_PACKAGES"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(home, ".nuget", "packages"),
                ["GossipVersion"] = core["Orleans.Gossip.".Length..],
                ["OrleansVersion"] = versions.Descendants("OrleansVersion").First().Value,
                ["XunitVersion"] = xunit.Attribute("Version")!.Value,
                ["AspNetImage"] = NodeImage.Machine,
                ["RuntimeImage"] = NodeImage.NameOf(BaseImage.Runtime),
                ["LibrariesImage"] = NodeImage.NameOf(BaseImage.Libraries),
            },
        };
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(30));

        Assert.True(exitCode == 0, output + errors);
        return output;
    }
}
