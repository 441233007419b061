using Gossip.Packages.Tests;
using Gossip.Tests;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Runs examples of the manual as they stand. They use the default ports, so each gets a network of its own.</summary>
[Long]
public sealed class SiloExampleTests
{
    [Fact]
    public async Task Readme_silo_handles_the_message_of_its_grain_and_logs_plainly()
    {
        await using var network = await OwnNetwork.CreateAsync();
        using var program = new ExampleProgram("README.md");
        await using var silo = network.Start(program.Dll, "--contentRoot", program.Folder); // the folder of the tests has the appsettings.json of a sample

        await silo.WhenAsync("tea now costs 3");
        await silo.WhenAsync("is now kept by these voters");

        Assert.DoesNotMatch(@"epoch \d|\d addresses", silo.Output);
    }

    [Fact]
    public async Task Test_with_InProcessTestCluster_passes()
    {
        await using var network = await OwnNetwork.CreateAsync();
        using var program = new ExampleProgram("docs/orleans/testing.md");
        await using var test = network.Start(program.Dll);

        Assert.True(await test.WaitForExitAsync() == 0, test.Output);
    }
}
