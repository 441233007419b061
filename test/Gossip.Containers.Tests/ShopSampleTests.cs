using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Runs the tests of the sample OrleansShop as they stand, on the image of this machine's .NET and Redis.</summary>
[Long]
public sealed class ShopSampleTests(NodeImage image)
{
    /// <summary>Gets the sample's settings to test. Each costs five process starts, so both run only with <c>GOSSIP_SHOP_TABLES=gossip,redis</c>.</summary>
    public static TheoryData<string> Tables => [.. (Environment.GetEnvironmentVariable("GOSSIP_SHOP_TABLES") ?? "gossip").Split(',')];

    [Theory]
    [MemberData(nameof(Tables))]
    [Full]
    public async Task Tests_of_the_sample_pass(string table)
    {
        Skipping.Unless(image.Obstacle is null, $"Containers cannot be run here: {image.Obstacle}");
        Skipping.Unless(table != "redis" || MachineImage.HasRedis, "redis-server is not installed.");
        var here = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var tests = Path.Combine(RepositoryFile.Folder, "samples", "OrleansShop", "Shop.Tests", "bin", here.Parent!.Name, here.Name, "Shop.Tests.dll");

        var start = UserCommand.Dotnet(tests, "-noColor", "-showLiveOutput", "-preEnumerateTheories", "-trait", $"Table={table}");
        start.Environment.Remove("ContainerBaseImage");
        start.Environment["ASPNET_RUNTIME"] = NodeImage.Machine;
        start.Environment["REDIS_IMAGE"] = NodeImage.Machine;
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(8));

        Assert.True(exitCode == 0, output + errors);
        Assert.Contains("The log of web", output, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"(fail|crit): (Gossip|Orleans\.Clustering\.Gossip|Shop)|Unhandled exception", output);
    }
}
