using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests how a silo gets <see cref="DeathVotes"/> and the other options of this package.</summary>
public sealed class DeathVotesTests : IDisposable
{
    private readonly Warnings _warnings = new();
    private Action<ISiloBuilder> _wayIn = static silo => silo.UseLocalhostClustering().AddGossip();

    [Theory]
    [InlineData("none", "None")]
    [InlineData("OnProof", "OnProof")]
    [InlineData("15s", "00:00:15")]
    [InlineData("00:01:00", "00:01:00")]
    public void Text_is_read_by_the_provider_and_by_the_binder_of_dotnet(string text, string expected)
    {
        var bound = new GossipClusteringOptions();
        new ConfigurationBuilder().AddCommandLine([$"DeathVotes={text}"]).Build().Bind(bound);

        Assert.Equal(expected, $"{bound.DeathVotes}");
        Assert.Equal(expected, $"{Read($"DeathVotes={text}").DeathVotes}");
    }

    [Fact]
    public void Other_text_is_refused_with_the_choices()
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read("DeathVotes=false"));

        Assert.Contains("Gossip:DeathVotes is 'false': write None, OnProof, or a timeout", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_option_is_read_from_the_section_Gossip_without_a_warning()
    {
        _wayIn = static silo => silo.UseGossipClustering();
        Dictionary<string, string> values = new()
        {
            ["InitializationTimeout"] = "00:01:00",
            ["DeathVotes"] = "None",
            ["StopWithoutMajorityAfter"] = "00:00:02",
            ["GrainConnections"] = "Open",
        };

        var options = Read([.. values.Select(static option => $"{option.Key}={option.Value}")]);

        var own = options.GetType().GetProperties().Where(property => property.DeclaringType == options.GetType());
        Assert.Equal(values, own.ToDictionary(static property => property.Name, property => $"{property.GetValue(options)}"));
        Assert.Empty(_warnings.Lines);
    }

    [Fact]
    public void Key_that_needs_voters_is_not_ignored_beside_another_provider() =>
        Assert.Equal(TimeSpan.FromSeconds(2), Read("StopWithoutMajorityAfter=2s").StopWithoutMajorityAfter); // and validation refuses it

    [Fact]
    public void Misspelled_option_fails_the_start_with_its_name()
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read("DeathVote=None"));

        Assert.Contains("Gossip:DeathVotes?", Assert.Single(error.Failures), StringComparison.Ordinal);
    }

    public void Dispose() => _warnings.Dispose();

    private GossipClusteringOptions Read(params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_warnings);
        builder.Configuration.AddCommandLine([.. settings.Select(static setting => $"Gossip:{setting}")]);
        builder.UseOrleans(_wayIn);
        using var services = builder.Services.BuildServiceProvider();
        return services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
    }
}
