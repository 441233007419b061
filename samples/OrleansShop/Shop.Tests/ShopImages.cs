using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Images;
using Xunit;

namespace Shop.Tests;

/// <summary>Builds the images once for all tests, from the programs that were compiled with the tests.</summary>
public sealed class ShopImages : IAsyncLifetime
{
    /// <summary>Shop.Tests/bin/(configuration)/(framework).</summary>
    private static readonly DirectoryInfo Output = new(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));

    public static string SolutionFolder => Path.GetFullPath("../../../..", Output.FullName);

    public static string Redis => Environment.GetEnvironmentVariable("REDIS_IMAGE") ?? "redis:7";

    public IFutureDockerImage Silo { get; } = Describe("Shop.Silo");

    public IFutureDockerImage Web { get; } = Describe("Shop.Web");

    public async ValueTask InitializeAsync()
    {
        await Silo.CreateAsync();
        await Web.CreateAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        await Web.DisposeAsync();
    }

    private static IFutureDockerImage Describe(string project)
    {
        var runtime = Environment.GetEnvironmentVariable("ASPNET_RUNTIME")
            ?? throw new InvalidOperationException("ASPNET_RUNTIME is not set. Set it to the official image of the ASP.NET Core 10 runtime.");
        return new ImageFromDockerfileBuilder()
            .WithDockerfileDirectory(SolutionFolder)
            .WithContextDirectory(Path.Combine(SolutionFolder, project, "bin", Output.Parent!.Name, Output.Name))
            .WithBuildArgument("ASPNET_RUNTIME", runtime)
            .Build();
    }
}
