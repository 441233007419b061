using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Node;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// A machine with made-up interfaces. Orleans would take the last address of a family. A node ignores link-local ones, and those of <c>lo</c>.
/// </summary>
internal sealed class PlayedMachine(params (string Address, string Name)[] interfaces) : ISiloMachine
{
    private readonly InterfaceAddress[] _all = [.. interfaces.Select(static each => new InterfaceAddress(IPAddress.Parse(each.Address), 24, each.Name))];

    public MachineAddresses Addresses => new([.. _all.Where(static each => each.Name != "lo" && MachineAddresses.IsReachable(each.Address))], static _ => null);

    public IPAddress? FindOrleansDefault(AddressFamily family) => _all.LastOrDefault(each => each.Address.AddressFamily == family)?.Address;

    public IReadOnlyList<IPAddress> FindSeeds(GossipOptions node) => [];

    public IReadOnlyList<IPAddress> Resolve(string? host) => host is null ? [] : [IPAddress.Parse(host)];
}
