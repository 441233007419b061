using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.Tests.Discovery;

/// <summary>A laptop's settings file follows that of the servers, which has their seeds.</summary>
public sealed class SeedOriginTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-seeds-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Seeds_that_an_empty_array_leaves_are_traced_to_their_file_once()
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read("[]"));

        var advice = Assert.Single(error.Failures, static failure => failure.Contains("comes from", StringComparison.Ordinal));
        Assert.Contains("Gossip:Seeds:1 in 'appsettings.json'", advice, StringComparison.Ordinal);
        Assert.Contains("\"Seeds\": \"127.0.0.1\"", advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Advised_text_replaces_the_seeds() => Assert.Equal(["127.0.0.1"], Read("\"127.0.0.1\"").Seeds);

    [Fact]
    public void Seed_of_a_variable_or_an_argument_is_traced_to_it()
    {
        var prefix = $"SEEDS{Guid.NewGuid():N}_";
        Environment.SetEnvironmentVariable($"{prefix}Gossip__Seeds__0", "10.9.0.11");
        var configuration =
            new ConfigurationBuilder().AddEnvironmentVariables(prefix).AddCommandLine(["--Orleans:Clustering:Seeds=10.9.0.12,10.9.0.13"]).Build();
        Environment.SetEnvironmentVariable($"{prefix}Gossip__Seeds__0", null);

        Assert.Equal("the environment variable Gossip__Seeds__0", Gossip.Discovery.SeedOrigin.Describe("10.9.0.11", configuration));
        Assert.Equal("the argument --Orleans:Clustering:Seeds", Gossip.Discovery.SeedOrigin.Describe("10.9.0.13", configuration));
        Assert.Null(Gossip.Discovery.SeedOrigin.Describe("10.9.0.14", configuration));
    }

    private GossipOptions Read(string laptopSeeds)
    {
        File.WriteAllText(Path.Combine(_folder.FullName, "appsettings.json"), """{ "Gossip": { "Seeds": [ "10.9.0.11", "10.9.0.12" ] } }""");
        File.WriteAllText(Path.Combine(_folder.FullName, "appsettings.Development.json"), $$"""{ "Gossip": { "Seeds": {{laptopSeeds}} } }""");
        var configuration =
            new ConfigurationBuilder().SetBasePath(_folder.FullName).AddJsonFile("appsettings.json").AddJsonFile("appsettings.Development.json").Build();
        using var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddGossip().BuildServiceProvider();
        return services.GetRequiredService<IOptions<GossipOptions>>().Value;
    }
}
