using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.WebFarm.Tests;

[Real]
public sealed class ApplicationPartTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Node_runs_for_a_service_that_was_added_before_it(bool hasWebEndpoint)
    {
        await using var cluster = new LocalCluster();
        var app = await cluster.AddWebAsync(
            static builder => builder.Services.AddHostedService<Worker>().AddGossipApplication("cache", needsMember: true),
            built => _ = hasWebEndpoint ? GossipWebEndpoint.Create(built.Services) : null);

        await app.StopAsync(TestContext.Current.CancellationToken);

        Assert.Equal(GossipNodeState.Stopped, app.Node().State);
    }

    [Fact]
    public void Section_reads_units_and_names_its_mistakes()
    {
        using var log = new LogLines();
        var configuration =
            new ConfigurationBuilder().AddInMemoryCollection([new("Part:Size", "256MiB"), new("Part:Time", "10s"), new("Part:Later", "1")]).Build();
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddSingleton<ILoggerFactory>(log);
        services.AddOptions<MessagingOptions>().BindGossipSection(
            "Part",
            static (section, options) => (options.HandlerBytes, options.BroadcastWindow) = (section.Size("Size") ?? 0, section.Time("Time") ?? default));
        using var provider = services.BuildServiceProvider();
        var factory = provider.GetRequiredService<IOptionsFactory<MessagingOptions>>();

        Assert.Equal(256L << 20, factory.Create("").HandlerBytes);
        Assert.Equal(TimeSpan.FromSeconds(10), factory.Create("").BroadcastWindow);
        Assert.Equal(1, log.Count("Part:Later is not an option"));
        configuration["Part:Size"] = "much";
        Assert.Contains("Part:Size is 'much'", Assert.Throws<OptionsValidationException>(() => factory.Create("")).Message, StringComparison.Ordinal);
        configuration["Part:Tyme"] = "1";
        Assert.Contains("Did you mean Part:Time?", Assert.Throws<OptionsValidationException>(() => factory.Create("")).Message, StringComparison.Ordinal);
    }

    private sealed class Worker(GossipNode node) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await node.EnsureStartedAsync(cancellationToken);
            await node.AddTagAsync("working", cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => node.RemoveTagAsync("working", cancellationToken); // throws unless the node runs
    }
}
