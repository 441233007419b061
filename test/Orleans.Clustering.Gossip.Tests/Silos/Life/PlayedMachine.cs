extern alias provider;

using System.Net;
using System.Net.Sockets;
using Gossip;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A machine with made-up interfaces. Orleans would take the address of the last one.</summary>
internal sealed class PlayedMachine(params (string Address, string Name)[] interfaces) : ISiloMachine
{
    public provider::Gossip.Node.MachineAddresses Addresses { get; } =
        new([.. interfaces.Select(static each => new provider::Gossip.Node.InterfaceAddress(IPAddress.Parse(each.Address), 24, each.Name))], static _ => null);

    public IPAddress? FindOrleansDefault(AddressFamily family) => interfaces.Length == 0 ? null : IPAddress.Parse(interfaces[^1].Address);

    public IReadOnlyList<IPAddress> FindSeeds(GossipOptions node) => [];

    public IReadOnlyList<IPAddress> Resolve(string? host) => host is null ? [] : [IPAddress.Parse(host)];
}
