using System.Net;
using Gossip.Primitives;

namespace Gossip.Node;

/// <summary>Decides from the options alone whether a node stays on loopback. An invalid address counts as loopback, because the validator reports it.</summary>
internal static class LoopbackRule
{
    public static bool ListensOnLoopbackOnly(GossipOptions options) => HasNoRemoteUrl(options) && IsLoopback(options.BindAddress);

    /// <summary>Whether the address that other nodes use is a loopback one. A proxy or a published port can make it differ from the bound address.</summary>
    public static bool AdvertisesLoopback(GossipOptions options) => HasNoRemoteUrl(options) && IsLoopback(options.AdvertiseAddress ?? options.BindAddress);

    /// <summary>Whether an address is on loopback, as the default is. A host name other than localhost may resolve to any address.</summary>
    public static bool IsLoopback(GossipAddress? bind) => bind switch
    {
        null or { Host: "localhost" } => true,
        _ => IPAddress.TryParse(bind.Host, out var ip) && IPAddress.IsLoopback(ip),
    };

    private static bool HasNoRemoteUrl(GossipOptions options) =>
        options.Web?.Address is not { } web || !WebAddress.TryParse(web, out var address, out _) || address.Uri.IsLoopback;

    private static bool IsLoopback(string? text)
    {
        try
        {
            return IsLoopback(text is null ? null : GossipAddress.ParseBind(text));
        }
        catch (GossipAddressException)
        {
            return true;
        }
    }
}
