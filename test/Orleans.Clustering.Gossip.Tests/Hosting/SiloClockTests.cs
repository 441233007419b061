using System.Net;
using Gossip;
using Gossip.Tests.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests a silo whose application registered a clock that stands still.</summary>
[Real]
public sealed class SiloClockTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_starts_with_a_registered_clock_that_stands_still()
    {
        var ports = FreePorts.Find(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<TimeProvider>(new TestClock());
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseGossipClustering(static (GossipClusteringOptions options) => options.Profile = GossipProfile.Local));
        using var host = builder.Build();

        await host.StartAsync(Token).WaitAsync(Patience, Token);
        Assert.Equal(SiloStatus.Active, Assert.Single(host.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values).Status);
        await host.StopAsync(Token).WaitAsync(Patience, Token);
    }
}
