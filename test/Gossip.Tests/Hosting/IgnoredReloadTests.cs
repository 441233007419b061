using Gossip.Tests.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Hosting;

public sealed class IgnoredReloadTests
{
    [Theory]
    [InlineData("Gossip:Tags", "AddTagAsync")]
    [InlineData("Gossip:Tags:0", "AddTagAsync")]
    [InlineData("Orleans:Clustering:Tags:0", "AddTagAsync")]
    [InlineData("Gossip:Metadata:role", "SetMetadataAsync")]
    public async Task Changed_setting_warns_once_and_names_the_call(string key, string call)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(key, "web")]).Build();
        var log = new LogLines();
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddSingleton<ILoggerFactory>(log).AddGossip().BuildServiceProvider();
        services.GetRequiredService<GossipNode>();
        configuration.Reload();
        Assert.Equal(0, log.Count(call));

        configuration[key] = "gpu";
        configuration.Reload();
        configuration.Reload();

        Assert.Equal(1, log.Count(call));
    }
}
