using System.Net;
using Gossip;
using Xunit;

using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A client with the gateways 1 to 4. A silo's number is the port of its gateway.</summary>
public sealed class GatewayMasksTests
{
    private readonly PlayedGateways _gateways = new();
    private readonly GatewayMasks _masks;

    public GatewayMasksTests() => _masks = new GatewayMasks(_gateways);

    [Fact]
    public void Mask_lasts_as_long_as_the_suspicion()
    {
        Assert.Equal([2], See(Alive(1), Suspect(2), Alive(3), Alive(4)));
        Assert.Equal([3], See(Alive(1), Alive(2), Alive(3) with { IsSuspectedByContact = true }, Alive(4)));
        Assert.Empty(See(Alive(1), Alive(2), Alive(3), Alive(4)));
    }

    [Fact]
    public void Suspected_majority_is_ignored()
    {
        Assert.Equal([1, 2], See(Suspect(1), Suspect(2), Alive(3), Alive(4)));
        Assert.Empty(See(Suspect(1), Suspect(2), Suspect(3), Alive(4)));
    }

    [Fact]
    public void Only_gateway_is_never_masked()
    {
        _gateways.List(1);

        Assert.Empty(See(Suspect(1), Alive(2), Alive(3)));
    }

    [Fact]
    public void Mask_of_a_dead_silo_stays_until_the_list_lacks_it()
    {
        See(Alive(1), Suspect(2), Alive(3), Alive(4));
        Assert.Equal([2], See(Alive(1), Alive(3), Alive(4)));

        _gateways.List(1, 3, 4);

        Assert.Empty(See(Alive(1), Alive(3), Alive(4)));
    }

    [Fact]
    public void New_silo_at_the_same_gateway_ends_the_mask()
    {
        See(Alive(1), Suspect(2), Alive(3), Alive(4));

        Assert.Empty(See(Alive(1), Suspect(2), Alive(2), Alive(3), Alive(4)));
    }

    [Fact]
    public void Silo_that_returns_only_to_stop_keeps_its_mask()
    {
        See(Alive(1), Suspect(2), Alive(3), Alive(4));

        Assert.Equal([2], See(Alive(1), Alive(2) with { State = MemberState.Leaving }, Alive(3), Alive(4)));
    }

    private static Member Alive(int port) => new(NodeId.Derive("silos", $"{port}"))
    {
        SystemMetadata = new(new Dictionary<string, MetadataValue> { ["gateway"] = $"127.0.0.1:{port}" }),
    };

    private static Member Suspect(int port) => Alive(port) with { State = MemberState.Suspect };

    private List<int> See(params Member[] silos)
    {
        _masks.Update(silos);
        return [.. _gateways.Masked];
    }

    private sealed class PlayedGateways : IMaskableGateways
    {
        public PlayedGateways() => List(1, 2, 3, 4);

        public IReadOnlyList<SiloAddress> Listed { get; private set; } = [];

        public SortedSet<int> Masked { get; } = [];

        public void List(params int[] ports) => Listed = Array.ConvertAll(ports, static port => SiloAddress.New(IPAddress.Loopback, port, 0));

        public void Mask(SiloAddress gateway) => Masked.Add(gateway.Endpoint.Port);

        public void Unmask(SiloAddress gateway) => Masked.Remove(gateway.Endpoint.Port);
    }
}
