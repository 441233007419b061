using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Locks and the store between <c>Build</c> and <c>Run</c> of a host, where migrations use them.</summary>
[Real]
public sealed class EarlyLockTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Lock_starts_the_node_and_the_host_takes_it_over()
    {
        using var host = Build(new TableOptions());
        var node = host.Services.GetRequiredService<GossipNode>();

        var (locking, writing) = (node.Locks.AcquireAsync("migration", cancellationToken: Token), node.Store.SetAsync("schema", "2", cancellationToken: Token));
        await writing.InTime();
        using (var migration = await locking.InTime())
        {
            await host.StartAsync(Token);
            await migration.ConfirmAsync(Token);
        }

        await host.StopAsync(Token);
        Assert.Equal(GossipNodeState.Stopped, node.State);
    }

    [Fact]
    public async Task Cancelled_early_call_leaves_the_node_to_the_host()
    {
        using var host = Build(new TableOptions());
        var node = host.Services.GetRequiredService<GossipNode>();

        Assert.ThrowsAny<OperationCanceledException>(() => node.Locks.TryAcquire("migration", cancellationToken: new CancellationToken(canceled: true)));

        await host.StartAsync(Token);
        Assert.Equal(GossipNodeState.Running, node.State);
        await host.StopAsync(Token);
    }

    [Fact]
    public async Task Node_without_a_table_or_without_a_host_is_not_started()
    {
        using var host = Build(table: null);
        var node = host.Services.GetRequiredService<GossipNode>();
        await using var own = GossipNode.Create(new GossipOptions { Table = new TableOptions() });

        await Assert.ThrowsAsync<InvalidOperationException>(() => node.Locks.AcquireAsync("migration", cancellationToken: Token));
        await Assert.ThrowsAsync<GossipStateException>(() => own.Locks.AcquireAsync("migration", cancellationToken: Token));
        Assert.Equal([GossipNodeState.Created, GossipNodeState.Created], [node.State, own.State]);
    }

    private static IHost Build(TableOptions? table)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddGossip(options => (options.BindAddress, options.Table) = (LocalCluster.AnyPort, table));
        return builder.Build();
    }
}
