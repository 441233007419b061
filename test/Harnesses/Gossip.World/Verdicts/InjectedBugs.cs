using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.World;

/// <summary>Bugs for <c>--bug=NAME</c>, which changes each host of a scenario. They show that a check can fail in spite of its excuses.</summary>
internal static class InjectedBugs
{
    public static SortedDictionary<string, Action<IServiceCollection>> All { get; } = new(CacheBugs.All, StringComparer.Ordinal)
    {
        ["no-relay"] = Configure(static options => options.Messaging.RelayBytes = 0),
        ["no-handover"] = Configure(static options => options.StopTimeout = TimeSpan.FromMilliseconds(1)),
        ["ignored-min-voters"] = Configure(static options => options.Table!.MinVoters = 1),
        ["short-lease"] = Configure(static options => options.Table!.LeaseTime /= 2),
        ["trusted-directories"] = Configure(static options => options.Table!.Founding = TableFounding.Seeds),
        ["automatic-recovery"] = static services => services.AddHostedService<AutomaticRecovery>(),
        ["hasty-stop"] = Configure(static options => options.StopTimeout = TimeSpan.FromSeconds(1)),
        ["one-voter"] = Configure(static options => options.Table!.Votes = options.Machine!.Name != "n2"),
        ["zones-hide-machines"] = Configure(static options => options.Table!.Zone = options.Machine!.Name is "n2" or "n3" ? options.Machine.Name : "n1"),
        ["accepted-loss"] = Configure(static options => options.Table!.AcceptLoss = true),
    };

    private static Action<IServiceCollection> Configure(Action<GossipOptions> change) => services => services.Configure(change);

    /// <summary>Takes an empty directory for a lost disk, and recovers without an operator.</summary>
    private sealed class AutomaticRecovery(GossipNode node) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(TimeSpan.FromSeconds(10), node.Time, stoppingToken);
            if (await node.GetTableStatusAsync(stoppingToken) is { IsFounded: true, HasQuorum: false })
            {
                await ((Task)node.RecoverAsync(stoppingToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
