using System.Diagnostics;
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

        // The engine of .ci/engine publishes ports in a network namespace of its own.
        string[] enter = Environment.GetEnvironmentVariable("GOSSIP_ENGINE_NETWORK") is { Length: > 0 } network ? ["nsenter", $"--net={network}"] : [];
        string[] command = [.. enter, "dotnet", tests, "-noColor", "-showLiveOutput", "-preEnumerateTheories", "-trait", $"Table={table}"];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            Environment = { ["ASPNET_RUNTIME"] = NodeImage.Machine, ["REDIS_IMAGE"] = NodeImage.Machine, ["TESTCONTAINERS_RYUK_DISABLED"] = "true" },
        };
        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: TimeSpan.FromMinutes(8));

        Assert.True(exitCode == 0, output + errors);
        Assert.Contains("The log of web", output, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"(fail|crit): (Gossip|Orleans\.Clustering\.Gossip|Shop)|Unhandled exception", output);
    }
}
