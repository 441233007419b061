using Orleans.Concurrency;

namespace Orleans.Clustering.Gossip;

/// <summary>Gives clients the membership that a silo has in memory. Orleans' management grain reads the whole table for each such question.</summary>
[Alias("gossip.IMembershipCopyGrain")]
internal interface IMembershipCopyGrain : IGrainWithIntegerKey
{
    /// <summary>The timeout is short, so that a client soon passes over a silent gateway.</summary>
    [Alias("Get"), ResponseTimeout("00:00:05")]
    Task<MembershipCopy> GetAsync();
}

/// <summary>Orleans' membership, as the silo <paramref name="Source"/> knows it.</summary>
[GenerateSerializer, Immutable, Alias("gossip.MembershipCopy")]
internal sealed record MembershipCopy(SiloAddress Source, long Version, Dictionary<SiloAddress, SiloStatus> Silos)
{
    /// <summary>The gossip addresses of the silos, as far as the source knows them.</summary>
    [Id(0)]
    public Dictionary<SiloAddress, string>? GossipAddresses { get; init; }

    /// <summary>A lower version from a silo that the other copy lacks is not behind: it belongs to a table that has begun again.</summary>
    public bool IsBehind(MembershipCopy other) => Version < other.Version && other.Silos.ContainsKey(Source);
}

/// <summary>It also runs on a silo that has this package and does not call <c>AddGossip</c>, and so has no node.</summary>
[StatelessWorker(1), GrainType(TypeName)]
internal sealed class MembershipCopyGrain(IClusterMembershipService membership, ILocalSiloDetails local, SiloNode? node = null)
    : Grain, IMembershipCopyGrain
{
    public const string TypeName = "gossip.membership";

    public Task<MembershipCopy> GetAsync()
    {
        var snapshot = membership.CurrentSnapshot;
        var silos = snapshot.Members.ToDictionary(static silo => silo.Key, static silo => silo.Value.Status);
        var addresses = node is null ? null : GossipPorts.KnownIn(node.Node.View);
        return Task.FromResult(new MembershipCopy(local.SiloAddress, snapshot.Version.Value, silos) { GossipAddresses = addresses });
    }
}
