using System.Text.Json;
using System.Xml.Linq;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Creates the two projects of docs/orleans/tutorial.md, and runs the page's test on the image of this machine's .NET.</summary>
[Long]
public sealed class TutorialTests(NodeImage image) : IDisposable
{
    private static readonly string Page = RepositoryFile.Read("docs", "orleans", "tutorial.md").ReplaceLineEndings("\n");
    private static readonly string RequiredSteps = Page[..Page.IndexOf("Optional:", StringComparison.Ordinal)];

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-tutorial-").FullName;

    [Fact]
    [Full]
    public async Task Test_of_the_tutorial_passes()
    {
        Skipping.Unless(image.Obstacle is null, $"Containers cannot be run here: {image.Obstacle}");
        await BuildShopAsync();
        await CreateTestsAsync();

        var output = await DotnetAsync("test", "Shop.Tests", "--disable-build-servers");

        Assert.Matches(@"Passed: +1,", output);

        // Testcontainers tries every engine that it can find, and none has this version of the API.
        var withoutEngine = UserCommand.Dotnet("test", Path.Combine(_folder, "Shop.Tests"), "--no-build");
        withoutEngine.Environment["DOCKER_API_VERSION"] = "99.0";
        var (_, failure, _) = await TestProcess.RunAsync(withoutEngine, patience: TimeSpan.FromMinutes(2));
        Assert.Contains("No Docker engine responds", failure, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string LastBlock(string start) => RequiredSteps.Split($"```{start}\n")[^1].Split("```")[0];

    private static void AssertOneOrleans(string project)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(Path.Combine(project, "obj", "project.assets.json")));
        var libraries = assets.RootElement.GetProperty("libraries").EnumerateObject().Select(static library => library.Name.Split('/'));
        var versions = libraries.Where(static name => name[0].StartsWith("Microsoft.Orleans.", StringComparison.Ordinal)).Select(static name => name[1]);
        var tested = XDocument.Parse(RepositoryFile.Read("Directory.Packages.props")).Descendants("OrleansVersion").First().Value;
        Assert.Equal([tested], versions.Distinct(StringComparer.Ordinal));
    }

    /// <summary>Creates the shop, and builds its image as step 6 does.</summary>
    private async Task BuildShopAsync()
    {
        var shop = Path.Combine(_folder, "Shop");
        await DotnetAsync("new", "worker", "-o", "Shop", "--no-restore");
        await DotnetAsync("add", "Shop", "reference", Path.Combine(RepositoryFile.Folder, "src", "Orleans.Clustering.Gossip"));
        File.Delete(Path.Combine(shop, "Worker.cs"));
        await File.WriteAllTextAsync(Path.Combine(shop, "appsettings.json"), LastBlock("json"));
        await File.WriteAllTextAsync(Path.Combine(shop, "Dockerfile"), LastBlock("dockerfile"));
        string[] sources = ["Program.cs", "Roster.cs", "Product.cs", "Pricing.cs"];
        foreach (var name in sources)
        {
            await File.WriteAllTextAsync(Path.Combine(shop, name), LastBlock($"csharp\n// {name}"));
        }

        await DotnetAsync("restore", "Shop", "--no-dependencies", "--disable-build-servers");
        AssertOneOrleans(shop);
        await DotnetAsync("publish", "Shop", "-o", "Shop/bin/publish", "--no-restore", "--disable-build-servers");

        var shopImage = image.Engine.Image("gossip-tutorial").WithDockerfileDirectory(shop).WithBuildArgument("DOTNET_RUNTIME", NodeImage.Machine).Build();
        await shopImage.CreateAsync(TestContext.Current.CancellationToken);
    }

    private async Task CreateTestsAsync()
    {
        await DotnetAsync("new", "xunit", "-o", "Shop.Tests", "--no-restore");
        await DotnetAsync("add", "Shop.Tests", "reference", "Shop", Path.Combine(RepositoryFile.Folder, "src", "Gossip.Testcontainers"));
        File.Delete(Path.Combine(_folder, "Shop.Tests", "UnitTest1.cs"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "Shop.Tests", "ShopTests.cs"), LastBlock("csharp\n// ShopTests.cs"));
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        var start = UserCommand.Dotnet(arguments);
        start.WorkingDirectory = _folder;
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(8));

        Assert.True(exitCode == 0, output + errors);
        return output;
    }
}
