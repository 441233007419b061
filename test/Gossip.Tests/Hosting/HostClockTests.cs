using Gossip.Tests.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Tests a host whose application registered a clock that stands still.</summary>
[Real]
public sealed class HostClockTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_runs_with_a_registered_clock_that_stands_still()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<TimeProvider>(new TestClock());
        builder.AddGossip(static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Table = new TableOptions();
        });
        using var host = builder.Build();
        await host.StartAsync(Cancellation);

        Assert.Empty((await host.Services.GetRequiredService<GossipNode>().Table.ReadAllAsync(Cancellation)).Rows);
        await host.StopAsync(Cancellation);
    }
}
