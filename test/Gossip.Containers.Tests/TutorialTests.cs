using System.Diagnostics;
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
        var shopImage = await BuildShopAsync();
        await CreateTestsAsync(shopImage);

        var output = await DotnetAsync("test", "Shop.Tests", "--disable-build-servers");

        Assert.Matches(@"Passed: +1,", output);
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

    /// <summary>Builds the shop's image, and returns its name.</summary>
    private async Task<string> BuildShopAsync()
    {
        var shop = Path.Combine(_folder, "Shop");
        await DotnetAsync("new", "worker", "-o", "Shop", "--no-restore");
        await DotnetAsync("add", "Shop", "reference", Path.Combine(RepositoryFile.Folder, "src", "Orleans.Clustering.Gossip"));
        foreach (var line in Page.Split('\n').Where(static line => line.StartsWith("dotnet add ../Shop package ", StringComparison.Ordinal)))
        {
            await DotnetAsync(["add", "Shop", .. line.Split(' ')[3..], "--no-restore"]);
        }

        File.Delete(Path.Combine(shop, "Worker.cs"));
        await File.WriteAllTextAsync(Path.Combine(shop, "appsettings.json"), LastBlock("json"));
        await File.WriteAllTextAsync(Path.Combine(shop, "Dockerfile"), LastBlock("dockerfile"));
        string[] sources = ["Program.cs", "Roster.cs", "Product.cs", "Pricing.cs"];
        foreach (var name in sources)
        {
            await File.WriteAllTextAsync(Path.Combine(shop, name), LastBlock($"csharp\n// {name}"));
        }

        // The library is not built again, because other tests use its files meanwhile.
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        await DotnetAsync("restore", "Shop", "--no-dependencies", "--disable-build-servers");
        AssertOneOrleans(shop);
        await DotnetAsync("publish", "Shop", "-o", "Shop/bin/publish", "-c", configuration, "--no-restore", "-p:BuildProjectReferences=false", "--disable-build-servers");

        var shopImage = image.Engine.Image("gossip-tutorial").WithDockerfileDirectory(shop).WithBuildArgument("DOTNET_RUNTIME", NodeImage.Machine).Build();
        await shopImage.CreateAsync(TestContext.Current.CancellationToken);
        return shopImage.FullName;
    }

    private async Task CreateTestsAsync(string shopImage)
    {
        var packages = XDocument.Parse(RepositoryFile.Read("Directory.Packages.props")).Descendants("PackageVersion");
        var testcontainers = packages.Single(static package => package.Attribute("Include")?.Value == "Testcontainers");
        await DotnetAsync("new", "xunit", "-o", "Shop.Tests", "--no-restore");
        await DotnetAsync("add", "Shop.Tests", "package", "Testcontainers", "--version", testcontainers.Attribute("Version")!.Value, "--no-restore");
        File.Delete(Path.Combine(_folder, "Shop.Tests", "UnitTest1.cs"));

        // The developer may have an image "shop" of their own.
        var code = LastBlock("csharp\n// ShopTests.cs").Replace("\"shop\"", $"\"{shopImage}\"", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_folder, "Shop.Tests", "ShopTests.cs"), code);
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = _folder };
        start.Environment["DOTNET_CLI_UI_LANGUAGE"] = "en";
        start.Environment["TESTCONTAINERS_RYUK_DISABLED"] = "true"; // its image needs a registry
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(8));

        Assert.True(exitCode == 0, output + errors);
        return output;
    }
}
