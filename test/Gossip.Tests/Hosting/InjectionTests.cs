using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>The interfaces that <c>AddGossip</c> registers.</summary>
[Real]
public sealed class InjectionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Interfaces_are_injected_before_the_start_and_work_after_it()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddGossip(
            static options => (options.BindAddress, options.Table) = ("127.0.0.1:0", new TableOptions { OperationTimeout = TimeSpan.FromMinutes(1) }));
        using var host = builder.Build();
        var node = host.Services.GetRequiredService<GossipNode>();
        Type[] interfaces =
        [
            typeof(IGossipMembers), typeof(IGossipMessaging), typeof(IGossipTopics), typeof(IGossipStreams), typeof(IGossipLocks), typeof(IGossipStore),
        ];
        var table = host.Services.GetRequiredService<ITableClient>();

        Assert.Equal([node, node.Messages, node.Topics, node.Streams, node.Locks, node.Store], interfaces.Select(host.Services.GetRequiredService));
        await host.StartAsync(Token);
        var swap = await table.SwapRowAsync("owner", new byte[] { 7 }, await table.ReadAllAsync(Token), cancellationToken: Token);

        Assert.True(swap.Succeeded);
        Assert.Equal([7], (await node.Table.ReadRowAsync("owner", Token)).Rows[0].Value.ToArray());
        await host.StopAsync(Token);
    }

    [Fact]
    public async Task Registration_of_the_application_stays()
    {
        await using var own = GossipNode.Create(new GossipOptions());
        await using var services = new ServiceCollection().AddSingleton<IGossipStore>(own.Store).AddGossip().BuildServiceProvider();

        Assert.Same(own.Store, services.GetRequiredService<IGossipStore>());
    }
}
