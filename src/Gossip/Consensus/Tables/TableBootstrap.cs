using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Tables;

/// <summary>Decides from a member's options how it takes part in creating the first table.</summary>
internal static class TableBootstrap
{
    /// <param name="table">The options of the table.</param>
    /// <param name="seeds">The configured seeds.</param>
    /// <param name="hasSeedProviders">Whether further seeds come from providers.</param>
    /// <param name="advertised">The address of this node.</param>
    /// <param name="usesDevelopmentDefaults">Whether the node has neither seeds nor an address configured, as in development.</param>
    public static BootstrapPlan CreatePlan(
        TableOptions table, string[] seeds, bool hasSeedProviders, in NodeEndpoint advertised, bool usesDevelopmentDefaults) =>
        table.GetEffectiveFounding(advertised.IsLoopback, seeds.Length > 0 || hasSeedProviders) switch
        {
            TableFounding.Single => new BootstrapPlan(
                usesDevelopmentDefaults && table.Founding != TableFounding.Single ? BootstrapMode.Developer : BootstrapMode.Alone, [])
            {
                Seeds = [.. seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed)) is { } endpoint ? endpoint.ToString() : seed)],
            },
            TableFounding.Seeds when table.InitialNodes > 0 => new BootstrapPlan(BootstrapMode.Expected, [], table.InitialNodes),
            TableFounding.Seeds =>
                CreatePlanFromSeeds([.. seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed))!.Value)], advertised, table.Votes),
            _ => BootstrapPlan.Never,
        };

    /// <summary>
    /// Derives the bootstrap plan from the seeds. The plan lists the nodes that create the first table. A voting node that is not among its own seeds adds
    /// itself to the list. Such an extended list is used only if every listed node derives the same list.
    /// </summary>
    private static BootstrapPlan CreatePlanFromSeeds(ImmutableArray<NodeEndpoint> seeds, NodeEndpoint advertised, bool votes)
    {
        var canAddSelf = votes && seeds.Length is not (0 or Configuration.MaxBootstrapNodes);
        if (!canAddSelf || seeds.Any(seed => seed.SharesAddressWith(advertised)))
        {
            return new BootstrapPlan(BootstrapMode.Listed, seeds);
        }

        return new BootstrapPlan(BootstrapMode.Inferred, [.. seeds, AsSeed(advertised, seeds)]);
    }

    /// <summary>Gets this node's address in the form that the seeds have, a socket or a URL, so that the lists of all nodes can be equal.</summary>
    private static NodeEndpoint AsSeed(NodeEndpoint advertised, ImmutableArray<NodeEndpoint> seeds)
    {
        if (advertised.HasSocket && seeds.Any(seed => seed.HasSocket))
        {
            return advertised.SocketPart;
        }

        return advertised.Web is null ? advertised : advertised.WebPart;
    }

    /// <summary>Gets the endpoint of an address, or null if the address is a name that would have to be resolved.</summary>
    private static NodeEndpoint? EndpointOf(GossipAddress address) => address switch
    {
        { Web: { } web } => NodeEndpoint.From(web),
        { Ip: { } ip } => NodeEndpoint.From(ip, (ushort)address.Port),
        _ => null,
    };
}
