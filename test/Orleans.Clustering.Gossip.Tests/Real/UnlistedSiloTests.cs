using System.Net;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A silo that the list of all nodes lacks, as when its Service does not select it.</summary>
[Long]
public sealed class UnlistedSiloTests
{
    private readonly string _id = $"{Guid.NewGuid():N}";
    private readonly string[] _addresses = [.. FreePorts.Find(2).Select(static port => $"127.0.0.1:{port}")];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_that_may_not_write_exits_within_ten_seconds_and_is_declared_dead()
    {
        using var listed = Build(_addresses[0]);
        await listed.StartAsync(Token).InTime();
        using var unlisted = Build(_addresses[1]);
        await unlisted.StartAsync(Token).InTime();
        var address = unlisted.Get<ILocalSiloDetails>().SiloAddress;
        await Task.Delay(TimeSpan.FromSeconds(40), TimeProvider.System, Token); // the time for which a list may be cached, and then lack a node
        await Awaiting.UntilAsync(() => unlisted.Get<GossipNode>().IsUnlisted);

        var wait = new ProcessorWait([Environment.ProcessId]);
        var start = TimeProvider.System.GetTimestamp();
        unlisted.Get<IHostApplicationLifetime>().StopApplication();
        await unlisted.StopAsync(Token);

        Assert.InRange(TimeProvider.System.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(10) + wait.Longest);
        await Awaiting.UntilAsync(() => listed.Get<IClusterMembershipService>().CurrentSnapshot.GetSiloStatus(address) == SiloStatus.Dead);
        await listed.StopAsync(Token);
    }

    private IHost Build(string address)
    {
        var ports = FreePorts.Find(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog());
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseSmallCache()
            .Configure<ClusterOptions>(options => options.ClusterId = _id)
            .UseGossipClustering((GossipClusteringOptions options) =>
            {
                options.BindAddress = address;
                options.SilenceTimeout = Awaiting.Silence;
                options.Seeds.Add(_addresses[0]);
                options.SeedsListAllNodes = true;
            }));
        return builder.Build();
    }
}
