using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>One file of settings serves silos, clients and machines that override a part of it.</summary>
public sealed class SharedSettingsTests
{
    [Fact]
    public void Client_accepts_the_sections_of_its_silos_providers()
    {
        var options = Read("Orleans:Reminders:ProviderType=Gossip Orleans:GrainStorage:PubSubStore:ProviderType=Gossip Gossip:Seeds=ana");

        Assert.Equal(["ana"], options.Seeds);
    }

    [Theory]
    [InlineData("Gossip:Seeds:0=old Gossip:Seeds:1=older", "Gossip:Seeds=ana,ben")]
    [InlineData("Orleans:Clustering:Seeds:0=old", "Orleans:Clustering:Seeds=ana,ben")]
    public async Task Value_of_a_later_source_replaces_an_array(string earlier, string later)
    {
        var options = Read(earlier, later);

        Assert.Equal(["ana", "ben"], options.Seeds);
        Assert.NotEmpty(options.SeedProviders);
        foreach (var provider in options.SeedProviders)
        {
            Assert.DoesNotContain("old", await provider.GetSeedsAsync(TestContext.Current.CancellationToken));
        }
    }

    [Theory]
    [InlineData("Gossip:Seeds:0=old", "Gossip:Seeds=ana Gossip:Seeds:0=ben")]
    [InlineData("Gossip:Seeds=ana,ben", "Gossip:Seeds:2=cy")]
    [InlineData("Gossip:Seeds:0=ana", "Gossip:Seeds=\"\"")]
    [InlineData("Gossip:EncryptionKeys:0=one", "Gossip:EncryptionKeys=other")]
    [InlineData("Gossip:AllowedNetworks:0=10.0.0.0/8", "Gossip:AllowedNetworks=0.0.0.0/0")]
    public void Both_forms_are_refused_otherwise(string earlier, string later)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read(earlier, later));

        Assert.Contains("contradict each other", error.Message, StringComparison.Ordinal);
    }

    private static GossipClusteringOptions Read(params string[] sources)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        foreach (var source in sources)
        {
            builder.Configuration.AddCommandLine(source.Split(' '));
        }

        builder.UseOrleansClient(static client => client.UseGossipClustering());
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
    }
}
