using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests how a silo beside a database learns that it was declared dead.</summary>
[Real]
public sealed class DeathNoticeListenerTests
{
    [Fact]
    public async Task Dead_silo_is_stopped_although_Orleans_never_reads_the_table()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var exit = new RecordedExit();
        var judge = await cluster.AddSiloAsync(static silo => silo.AddGossip());
        var victim = await cluster.AddSiloAsync(
            silo => silo.AddGossip().Configure<ClusterMembershipOptions>(KeepUnaware).Services.AddSingleton<IFatalErrorHandler>(exit));
        await Awaiting.UntilAsync(() => judge.Membership().GetSiloStatus(victim.Address()) == SiloStatus.Active);

        await judge.Get<IClusterMembershipService>().TryKill(victim.Address());

        await Awaiting.UntilAsync(() => exit.Reason is not null);
        Assert.Contains("I am dead", exit.Reason, StringComparison.Ordinal);

        static void KeepUnaware(ClusterMembershipOptions options)
        {
            options.TableRefreshTimeout = TimeSpan.FromDays(1);
            options.IAmAliveTablePublishTimeout = TimeSpan.FromDays(1);
        }
    }

    private sealed class RecordedExit : IFatalErrorHandler
    {
        public string? Reason { get; private set; }

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null) => Reason ??= context;
    }
}
