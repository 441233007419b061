using Gossip.Packages.Tests;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>The tool beside nodes that have the service id of an Orleans silo without configuration.</summary>
[Real]
public sealed class DefaultsTests
{
    private static readonly string Tool = Path.Combine(AppContext.BaseDirectory, "Gossip.Tool.dll");

    [Fact]
    public async Task Doctor_without_options_examines_the_cluster_of_this_machine()
    {
        await using var network = await OwnNetwork.CreateAsync();
        await using var alone = network.Start(Tool, "doctor");
        Assert.Equal(ExitCode.Failed, await alone.WaitForExitAsync());
        Assert.Contains("PROBLEM  seeds: No seed is configured", alone.Output, StringComparison.Ordinal);

        await using var silo = network.Start(Tool, "agent", "-v", "-o", "BindAddress=127.0.0.1:11511", "-o", "ServiceId=default", "-o", "NodeId=ana");
        await silo.WhenAsync("No other node was found");
        await using var doctor = network.Start(Tool, "doctor", "--timeout", "1m");

        Assert.True(await doctor.WaitForExitAsync() == ExitCode.Success, doctor.Output);
        Assert.Contains("ServiceId is 'default'", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("member ana at 127.0.0.1:11511", doctor.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Service_id_of_Orleans_is_used_unless_one_is_configured(bool isEncrypted)
    {
        string[] keys = isEncrypted ? [GossipKeys.Generate()] : [];
        await using var nodes = new LocalCluster(options => Array.ForEach(keys, options.EncryptionKeys.Add));
        var silo = await nodes.AddAsync(static options => options.ServiceId = "default");
        string[] members = ["members", "-s", LocalCluster.Address(silo), "-c", nodes.Name, .. keys.Select(static key => $"--option=EncryptionKeys={key}")];

        var found = await new ToolRun(members).EndAsync();
        var other = await new ToolRun([.. members, "-o", "ServiceId=shop"]).EndAsync();

        Assert.True(found.ExitCode == ExitCode.Success, found.ToString());
        Assert.True(other.ExitCode == ExitCode.Unavailable, other.ToString());
    }

    [Theory]
    [InlineData("shop", true)]
    [InlineData("shop", false)]
    [InlineData("", true)]
    [InlineData("", false)]
    public async Task Node_beside_another_provider_is_found_with_or_without_Orleans_ids(string serviceId, bool hasSeeds)
    {
        var key = GossipKeys.Generate();
        await using var nodes = new LocalCluster(options => options.EncryptionKeys.Add(key));
        var seed = LocalCluster.Address(await nodes.AddAsync(options => options.ServiceId = serviceId));
        var file = nodes.DirectoryOf("appsettings.json");
        await File.WriteAllTextAsync(file, $$"""
            {
              "Gossip": { "ClusterName": "{{nodes.Name}}", "EncryptionKeys": "{{key}}", "{{(hasSeeds ? "Seeds" : "BindAddress")}}": "{{seed}}" },
              "Orleans": { "ServiceId": "shop", "Clustering": { "ProviderType": "Redis", "ConnectionString": "no seed!" } }
            }
            """, TestContext.Current.CancellationToken);

        var found = await new ToolRun(["members", "--config", file]).EndAsync();

        Assert.True(found.ExitCode == ExitCode.Success, found.ToString());
    }

    [Fact]
    public async Task Member_beyond_loopback_is_found_and_no_BindAddress_is_asked_for()
    {
        const string address = "192.0.2.11";
        var key = $"--option=EncryptionKeys={GossipKeys.Generate()}";
        await using var network = await OwnNetwork.CreateAsync();
        await network.AddAddressAsync(address);
        await using var silo = network.Start(Tool, "agent", "-v", "-o", $"BindAddress={address}:11511", "-o", "ServiceId=default", key);
        await silo.WhenAsync("listens at");

        foreach (var command in new[] { "members", "doctor", $"doctor --seed {address}" })
        {
            await using var tool = network.Start(Tool, [.. command.Split(' '), key]);
            Assert.True(await tool.WaitForExitAsync() == ExitCode.Success, tool.Output);
            Assert.Contains($"{address}:11511", tool.Output, StringComparison.Ordinal);
        }

        await using var recovery = network.Start(Tool, "table", "recover", "--yes", "--seed", address, "-v", key);
        await recovery.WhenAsync($"listens at {address}:");
    }

    [Fact]
    public async Task Search_for_the_service_id_makes_no_silo_warn()
    {
        await using var nodes = new LocalCluster();
        var silo = await nodes.AddAsync(static options => options.ServiceId = "default");

        var found = await new ToolRun(["members", "-s", LocalCluster.Address(silo), "-c", nodes.Name]).EndAsync();

        Assert.True(found.ExitCode == ExitCode.Success, found.ToString());
        Assert.DoesNotContain("was refused", TestLog.Read(), StringComparison.Ordinal);
        await nodes.AddAsync();
        await Awaiting.UntilAsync(static () => TestLog.Read().Contains("was refused as a member", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Silos_of_another_provider_are_listed_from_the_members()
    {
        await using var nodes = new LocalCluster();
        var silo = await nodes.AddAsync(static options => options.Metadata["orleans.silo"] = "127.0.0.1:11111@1");

        var result = await new ToolRun(["silos", "-s", LocalCluster.Address(silo), "-c", nodes.Name]).EndAsync();

        Assert.Equal(ExitCode.Success, result.ExitCode);
        Assert.Matches("Active +127.0.0.1:11111@1 ", result.Output);
        Assert.Contains("`gossip members`", result.Error, StringComparison.Ordinal);
    }
}
