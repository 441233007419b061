using Microsoft.Extensions.DependencyInjection;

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
        ["ignored-never"] = Configure(static options => options.Table!.Founding = TableFounding.Seeds),
    };

    private static Action<IServiceCollection> Configure(Action<GossipOptions> change) => services => services.Configure(change);
}
