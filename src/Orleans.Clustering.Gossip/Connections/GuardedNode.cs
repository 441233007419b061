using Gossip;
using Gossip.Security;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Answers the guard from the node's keys, and from the levels that the silos announce by gossip.</summary>
internal sealed class GuardedNode(GossipNode node, IOptions<GossipClusteringOptions> options, TableMode table, IServiceProvider services) : IGuardedNode
{
    private readonly bool _isSilo = services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(SiloNode));

    public GrainConnections Level => _isSilo ? LevelOfSilo(options.Value, table) : LevelOfClient;

    public KeyRing Keys => node.Keys.Ring;

    /// <summary>A silo's level can arrive after its address, and it looks open until then.</summary>
    public bool AdmitsUnproven => TrustsGateways || OpenSilos.Any(static silo => !MessageHostLink.LacksMetadata(silo));

    public bool KeepsUnproven => TrustsGateways || OpenSilos.Any();

    /// <summary>Beside another provider, the node's guards do not cover Orleans' ports. A silo that says it is open admits each local user.</summary>
    public SourceGuard? SourceGuard
    {
        get
        {
            if (table.IsExternal)
            {
                return null;
            }

            var admitsAllUsers = options.Value.GrainConnections == GrainConnections.Open;
            return new(node.Gate.SourceFilter, admitsAllUsers ? null : node.Gate.Users);
        }
    }

    /// <summary>A client offers all that it can, and its gateway chooses.</summary>
    private GrainConnections LevelOfClient => Keys.Primary is null ? GrainConnections.Open : GrainConnections.Encrypted;

    /// <summary>Beside another provider, a client finds the silos through a gateway, so it cannot know their levels before it has one.</summary>
    private bool TrustsGateways => !_isSilo && table.IsExternal && Link.Silos.Count == 0;

    private MessageHostLink Link => node.Messages.HostLink;

    private IEnumerable<global::Gossip.ClusterMember> OpenSilos => KnownSilos.Where(static silo => SiloMetadata.ConnectionsOf(silo) is null);

    /// <summary>A client forgets all members while it reaches none, although their gateways may still work.</summary>
    private IEnumerable<global::Gossip.ClusterMember> KnownSilos => _isSilo || Link.Silos.Count > 0
        ? Link.Silos
        : Link.LatestMembers.Where(static member => member.IsPresent && SiloMetadata.AddressOf(member) is not null);

    /// <summary>Beside another provider, clients need not have this package, so only a setting closes the ports.</summary>
    public static GrainConnections LevelOfSilo(GossipClusteringOptions options, TableMode table) =>
        options.GrainConnections ?? (options.EncryptionKeys.Count > 0 && !table.IsExternal ? GrainConnections.Authenticated : GrainConnections.Open);

    /// <summary>An open silo announces nothing.</summary>
    public static void Announce(GossipClusteringOptions options, TableMode table)
    {
        var level = LevelOfSilo(options, table);
        if (level != GrainConnections.Open)
        {
            options.Metadata[SiloMetadata.ConnectionsKey] = level == GrainConnections.Encrypted ? SiloMetadata.Encrypted : SiloMetadata.Authenticated;
        }
    }
}
