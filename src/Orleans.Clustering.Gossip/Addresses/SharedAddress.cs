using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives a silo without a database and its node one address. Orleans takes the address that the application has given the node, or else that of the
/// <see cref="AddressRule"/>. An endpoint that the application gives Orleans stays.
/// </summary>
internal sealed partial class SharedAddress(KubernetesPod pod, TableChoice table, IServiceProvider services, ILogger<SharedAddress> logger)
    : IPostConfigureOptions<EndpointOptions>
{
    /// <summary>Orleans reads its endpoints without awaiting, so the start blocks for at most this long.</summary>
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private AddressRule? _rule;
    private bool _isGivenToOrleans;
    private bool _isResolvingOptions;

    private MachineAddresses Machine => field ??= MachineAddresses.Read();

    private bool Applies => !table.IsBeside && !pod.IsHost;

    public void PostConfigure(string? name, EndpointOptions options)
    {
        if (!Applies || _isResolvingOptions)
        {
            return;
        }

        _isGivenToOrleans = options.AdvertisedIPAddress is not null || IsOneAddress(options.SiloListeningEndpoint)
            || IsOneAddress(options.GatewayListeningEndpoint);
        if (_isGivenToOrleans)
        {
            return;
        }

        // The gossip options are resolved here instead of being injected, because they may themselves depend on EndpointOptions.
        _isResolvingOptions = true;
        var node = services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
        _isResolvingOptions = false;
        if ((AddressRule.AppliesTo(node) ? RuleFor(node).Choose() : FindGiven(node)) is { } address)
        {
            options.AdvertisedIPAddress = address;
        }
    }

    /// <summary>Gives the node its address. Call it before the node starts, when the silo's is final.</summary>
    public void Complete(GossipOptions node, IPAddress silo)
    {
        if (!Applies || !AddressRule.AppliesTo(node))
        {
            return;
        }

        var rule = RuleFor(node);
        var chosen = rule.Choose(_isGivenToOrleans ? silo : null);
        if (chosen is not null)
        {
            node.AdvertiseAddress = new IPEndPoint(chosen, 0).ToString(); // with the bound port
        }

        var hasUserChosen = node.AdvertiseNetwork is not null || _isGivenToOrleans;
        if (hasUserChosen || rule.TowardsSeeds is not { } card)
        {
            return;
        }

        var own = chosen ?? rule.FirstCard?.Address;
        var bothUseCard = card.Address.Equals(silo) && card.Address.Equals(own);
        if (!bothUseCard)
        {
            LogOtherCard(silo, own, card.Address, new IPNetwork(card.Address, card.PrefixLength));
        }
    }

    private static bool IsOneAddress(IPEndPoint? listening) => listening is not null && !MachineAddresses.IsUnspecified(listening.Address);

    private static List<IPAddress> Resolve(IEnumerable<string?> hosts)
    {
        var lookups = hosts.OfType<string>().Select(LookUpAsync).ToList();
        _ = Task.WhenAll(lookups).Wait(LookupTimeout);
        return [.. lookups.Where(static lookup => lookup.IsCompletedSuccessfully).SelectMany(static lookup => lookup.Result)];
    }

    private static async Task<IEnumerable<IPAddress>> LookUpAsync(string host)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(host).ConfigureAwait(false);
            return addresses.OrderBy(static address => address.AddressFamily != AddressFamily.InterNetwork);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return []; // the node reports such a name when it starts
        }
    }

    /// <summary>Behind NAT, the node's address is none of the machine's. Orleans' ports may not be forwarded there.</summary>
    private IPAddress? FindGiven(GossipOptions node) =>
        Resolve([AddressRule.HostOf(node.AdvertiseAddress ?? node.BindAddress)]).Find(address => Machine.Find(address) is not null);

    private AddressRule RuleFor(GossipOptions node)
    {
        // With one card there is nothing to choose, so no start waits for names.
        var hasSeveralCards = Machine.Cards.CountBy(static card => card.Address.AddressFamily).Any(static family => family.Value > 1);
        var looksNamesUp = hasSeveralCards && node.AdvertiseNetwork is null && node.DnsServers.Count == 0;
        return _rule ??= new AddressRule(node, Machine, looksNamesUp ? Resolve(node.Seeds.Select(AddressRule.HostOf)) : AddressRule.NumericSeedsOf(node));
    }

    [LoggerMessage(EventId = 96, Level = LogLevel.Information,
        Message = "This silo advertises {Silo}, and its gossip node {Node}. The seeds are reached from {Address}. "
            + "To use that address for both, set Gossip:AdvertiseNetwork to {Network}.")]
    private partial void LogOtherCard(IPAddress silo, IPAddress? node, IPAddress address, IPNetwork network);
}
