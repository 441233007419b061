using System.Net;
using System.Net.Sockets;
using Gossip;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives a silo the address of its pod, instead of the loopback defaults, if the silo calls <c>UseKubernetesHosting</c>. That call is recognised by the
/// services that it adds, because this package does not reference Microsoft.Orleans.Hosting.Kubernetes.
/// </summary>
internal sealed class KubernetesPod(IEnumerable<IConfigureOptions<SiloOptions>> setups, TableMode table) : IPostConfigureOptions<GossipClusteringOptions>
{
    /// <summary>The environment variable in which Orleans' Kubernetes hosting expects the pod's address.</summary>
    private const string AddressVariable = "POD_IP";

    /// <summary>Whether the silo uses Orleans' Kubernetes hosting. Beside another provider, the silo keeps the endpoints that it has without gossip.</summary>
    public bool IsHost { get; } = !table.IsExternal && setups.Any(static setup => setup.GetType().Namespace == "Orleans.Hosting.Kubernetes");

    /// <summary>
    /// The silo's address. The hosting package would set it too late, when Orleans has already picked an address of the machine, or loopback. An IPv6
    /// address is not used, because that package makes the silo listen only on IPv4.
    /// </summary>
    public static IPAddress? SiloAddress => Address is { AddressFamily: AddressFamily.InterNetwork } address ? address : null;

    private static IPAddress? Address => IPAddress.TryParse(Environment.GetEnvironmentVariable(AddressVariable), out var address) ? address : null;

    /// <summary>Sets the node's address. A node that listens on all addresses advertises one that is not loopback, or fails to start.</summary>
    public void PostConfigure(string? name, GossipClusteringOptions options)
    {
        if (IsHost && options is { BindAddress: null, AdvertiseAddress: null, WebOnly: false })
        {
            options.BindAddress = new IPEndPoint(Address ?? IPAddress.Any, GossipAddress.DefaultPort).ToString();
        }
    }

    /// <summary>Adds a failure for each loopback address that the silo would advertise.</summary>
    public void Check(EndpointOptions silo, GossipOptions node, List<string> failures)
    {
        if (!IsHost)
        {
            return;
        }

        if (silo.AdvertisedIPAddress is { } ip && IPAddress.IsLoopback(ip))
        {
            Refuse($"Orleans' {nameof(silo.AdvertisedIPAddress)}", $"{ip}");
        }

        if ((node.AdvertiseAddress ?? node.BindAddress) is { } address && LoopbackPorts.PortOnLoopback(address) is not null)
        {
            Refuse(node.AdvertiseAddress is null ? nameof(node.BindAddress) : nameof(node.AdvertiseAddress), address);
        }

        if (Uri.TryCreate(node.Web?.Address, UriKind.Absolute, out var web) && web.IsLoopback)
        {
            Refuse($"The host of {nameof(node.Web)}.{nameof(WebOptions.Address)}", web.Host);
        }

        void Refuse(string option, string value) => failures.Add(
            $"{option} is '{value}', a loopback address, but the silo calls UseKubernetesHosting, and other pods cannot reach it there: "
            + $"use the pod's address (status.podIP), which silos read from the environment variable {AddressVariable} by default.");
    }
}
