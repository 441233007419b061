using Gossip;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Section <c>Orleans:Clustering</c>, as files, variables and .NET Aspire write it.</summary>
public sealed class GossipProviderBuilderTests
{
    private const string Section = "Orleans:Clustering";
    private const string Seeds = "127.0.0.1:1, 127.0.0.1:2";

    [Theory]
    [InlineData("AllowedNetworks", "10.0.0.0/8,fd00::/8")]
    [InlineData("EncryptionKeys", "one,two")]
    [InlineData("Seeds", Seeds)]
    [InlineData("Tags", "gpu,web")]
    public void List_option_accepts_one_value_with_commas(string list, string value)
    {
        var options = Read(($"{Section}:{list}", value));
        var entries = (IList<string>)typeof(GossipOptions).GetProperty(list)!.GetValue(options)!;
        Assert.Equal(value.Split(',', StringSplitOptions.TrimEntries), entries);
    }

    [Fact]
    public void Silo_options_are_read_in_the_usual_notations()
    {
        var options = Read(
            ($"{Section}:InitializationTimeout", "90s"),
            ($"{Section}:DeathVotes", "3s"),
            ($"{Section}:StopWithoutMajorityAfter", "2s"),
            ($"{Section}:Table:Votes", "no"));
        Assert.Equal((TimeSpan.FromSeconds(90), false), (options.InitializationTimeout, options.Table!.Votes));
        Assert.Equal((TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(2)), (options.DeathVotes!.Value.Silence!.Value, options.StopWithoutMajorityAfter));
    }

    [Theory]
    [InlineData("ServiceKey")]
    [InlineData("ConnectionName")]
    public void Connection_string_is_found_by_its_name(string key) => Assert.Equal(
        Seeds.Split(", "),
        Read(($"{Section}:{key}", "clustering"), ($"{Section}:ConnectionString", ""), ("ConnectionStrings:clustering", Seeds)).Seeds);

    [Theory]
    [InlineData("ServiceKey")]
    [InlineData("ConnectionName")]
    public void Name_without_a_connection_string_is_refused(string key)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read(($"{Section}:{key}", "clustering")));
        Assert.Contains(key, error.Message, StringComparison.Ordinal);
        Assert.Contains("ConnectionStrings__clustering", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Service_key_with_seeds_needs_no_connection_string() =>
        Assert.Equal(["127.0.0.1:1"], Read(($"{Section}:ServiceKey", "clustering"), ($"{Section}:Seeds", "127.0.0.1:1")).Seeds);

    [Theory]
    [InlineData("Gossip")]
    [InlineData(Section)]
    public void Web_listener_of_a_silo_is_configured_beside_its_node(string section)
    {
        const string url = "http://127.0.0.1:1/gossip";
        using var warnings = new Warnings();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?> { [$"{Section}:ProviderType"] = "Gossip", [$"{section}:Listener:Url"] = url, [$"{section}:Listener:Port"] = url });
        builder.Services.AddSingleton<ILoggerProvider>(warnings);
        builder.UseOrleans().AddGossipWebListener();
        using var host = builder.Build();

        Assert.Equal(url, host.Services.GetRequiredService<IOptions<GossipWebListenerOptions>>().Value.Url);
        _ = host.Services.GetRequiredService<IOptions<GossipOptions>>().Value;
        Assert.Contains($"{section}:Listener:Port is not an option", Assert.Single(warnings.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Database_may_have_its_own_keys_in_the_section()
    {
        (string, string)[] ofDatabase = [($"{Section}:Address", "http://127.0.0.1:1"), ($"{Section}:Password", "p")];

        Assert.Empty(Read(static silo => silo.UseLocalhostClustering().AddGossip(), ofDatabase).Seeds);
        Assert.Throws<OptionsValidationException>(() => Read(ofDatabase));
        Assert.Throws<OptionsValidationException>(
            static () => Read(static silo => silo.UseLocalhostClustering().AddGossip(), ($"{Section}:DataDirectory", "data")));
    }

    private static GossipClusteringOptions Read(params (string Key, string Value)[] settings) =>
        Read(static silo => new GossipProviderBuilder().Configure(silo, null, silo.Configuration.GetSection(Section)), settings);

    private static GossipClusteringOptions Read(Action<ISiloBuilder> configure, params (string Key, string Value)[] settings)
    {
        var configuration =
            new ConfigurationBuilder().AddInMemoryCollection(settings.ToDictionary(static item => item.Key, static item => (string?)item.Value)).Build();
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(configuration).AddLogging();
        services.Configure<ClusterOptions>(static options => (options.ClusterId, options.ServiceId) = ("orders", "shop"));
        configure(new Builder(services, configuration));
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
    }

    private sealed record Builder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
