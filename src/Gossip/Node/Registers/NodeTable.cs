using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Tables;

namespace Gossip.Node;

/// <summary>
/// The replicated table of a running node. It opens the node's local storage, and connects the consensus protocol (the agreement) to the table client.
/// </summary>
internal sealed class NodeTable : IAsyncDisposable
{
    private NodeTable(AgreementHost agreement, TableClient client) => (Agreement, Client) = (agreement, client);

    public AgreementHost Agreement { get; }

    public TableClient Client { get; }

    /// <summary>Opens the table on this node. Nothing is sent before the agreement is started.</summary>
    /// <param name="node">The parts of the node that the table uses.</param>
    /// <param name="isDeveloper">
    /// Whether the node is a member with neither seeds nor an address configured, as in development. See <see cref="GossipOptions.Seeds"/>.
    /// </param>
    /// <param name="random">Generates the id of the local storage and the random seed of the consensus engine.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static async Task<NodeTable> OpenAsync(RegisterHosting node, bool isDeveloper, SeededRandom random, CancellationToken cancellationToken)
    {
        var table = node.Options.Table!;
        var bootstrap = node.Options.Client ? BootstrapPlan.Never : Plan(node.Options, table, node.Identity.Endpoint, isDeveloper); // throws before the directory is locked
        var id = random.NextGuid();
        var store = await node.OpenStoreAsync(RegisterRole.Table.Name, table.DataDirectory, id, id, TableFormat.Instance, cancellationToken).ConfigureAwait(false);
        var agreement = node.Host(RegisterRole.Table, node.Describe(store, TableFormat.Instance, bootstrap, random.NextUInt64()), store);
        return new NodeTable(agreement, new TableClient(agreement, node.Facts, table, node.Time, node.Stopped));
    }

    public ValueTask DisposeAsync() => Agreement.DisposeAsync();

    private static BootstrapPlan Plan(GossipOptions options, TableOptions table, in NodeEndpoint own, bool isDeveloper) =>
        table.FoundingOf(own.IsLoopback, options.Seeds.Count > 0 || options.HasSeedProviders) switch
        {
            TableFounding.Single => new BootstrapPlan(isDeveloper && table.Founding != TableFounding.Single ? BootstrapKind.Developer : BootstrapKind.Alone, [])
            {
                Seeds = [.. options.Seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed)) is { } endpoint ? endpoint.ToString() : seed)],
            },
            TableFounding.Expect when table.InitialNodes > 0 => new BootstrapPlan(BootstrapKind.Expected, [], table.InitialNodes, table.InitialNodes),
            TableFounding.Expect => new BootstrapPlan(BootstrapKind.Expected, [], table.Expect, table.ExpectOf),
            TableFounding.Seeds => Listed([.. options.Seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed))!.Value)], own, table.Votes),
            _ => BootstrapPlan.Never,
        };

    /// <summary>
    /// Derives the bootstrap plan from the seeds. The plan lists the nodes that create the first table. A voting node that is not among its own seeds adds
    /// itself to the list. Such an extended list is used only if every listed node derives the same list.
    /// </summary>
    private static BootstrapPlan Listed(ImmutableArray<NodeEndpoint> seeds, NodeEndpoint own, bool votes)
    {
        var isTold = !votes || seeds.Length == 0 || seeds.Length == Configuration.MaxBootstrapNodes || seeds.Any(seed => seed.SharesWayWith(own));
        var self = own.HasSocket && seeds.Any(seed => seed.HasSocket) ? own.SocketPart : own.Web is null ? own : own.WebPart;
        return isTold ? new BootstrapPlan(BootstrapKind.Listed, seeds) : new BootstrapPlan(BootstrapKind.Listed, [.. seeds, self]) { IsInferred = true };
    }

    /// <summary>Gets the endpoint of an address, or null if the address is a name that would have to be resolved.</summary>
    private static NodeEndpoint? EndpointOf(GossipAddress address) =>
        address.Web is { } web ? NodeEndpoint.From(web) : address.Ip is { } ip ? NodeEndpoint.From(ip, (ushort)address.Port) : null;
}
