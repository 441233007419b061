using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;

namespace Gossip.Tables;

/// <summary>
/// The replicated table of a running node. It opens the node's local storage, and connects the consensus protocol (the agreement) to the table client.
/// </summary>
internal sealed class NodeTable : IAsyncDisposable
{
    private NodeTable(AgreementHost agreement, TableClient client) => (Agreement, Client) = (agreement, client);

    public AgreementHost Agreement { get; }

    public TableClient Client { get; }

    /// <summary>Opens the table on this node. Nothing is sent before the agreement is started.</summary>
    /// <param name="hosting">The parts of the node that the table uses.</param>
    /// <param name="usesDevelopmentDefaults">
    /// Whether the node is a member with neither seeds nor an address configured, as in development. See <see cref="GossipOptions.Seeds"/>.
    /// </param>
    /// <param name="random">Generates the id of the local storage and the random seed of the consensus engine.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public static async Task<NodeTable> OpenAsync(
        RegisterHosting hosting, bool usesDevelopmentDefaults, SeededRandom random, CancellationToken cancellationToken)
    {
        var table = hosting.Options.Table!;
        var bootstrap = hosting.Options.Client
            ? BootstrapPlan.Never
            : CreateBootstrapPlan(hosting.Options, table, hosting.Identity.Endpoint, usesDevelopmentDefaults); // throws before the directory is locked
        var id = random.NextGuid();
        var store = await hosting.OpenStoreAsync(RegisterRole.Table.Name, table.DataDirectory, id, id, TableFormat.Instance, cancellationToken)
            .ConfigureAwait(false);
        var agreement = hosting.CreateHost(RegisterRole.Table, hosting.CreateSetup(store, TableFormat.Instance, bootstrap, random.NextUInt64()), store);
        return new NodeTable(agreement, new TableClient(agreement, hosting.Facts, table, hosting.Time, hosting.Stopped));
    }

    public ValueTask DisposeAsync() => Agreement.DisposeAsync();

    private static BootstrapPlan CreateBootstrapPlan(GossipOptions options, TableOptions table, in NodeEndpoint advertised, bool usesDevelopmentDefaults) =>
        table.GetEffectiveFounding(advertised.IsLoopback, options.Seeds.Count > 0 || options.HasSeedProviders) switch
        {
            TableFounding.Single => new BootstrapPlan(
                usesDevelopmentDefaults && table.Founding != TableFounding.Single ? BootstrapKind.Developer : BootstrapKind.Alone, [])
            {
                Seeds = [.. options.Seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed)) is { } endpoint ? endpoint.ToString() : seed)],
            },
            TableFounding.Expect when table.InitialNodes > 0 => new BootstrapPlan(BootstrapKind.Expected, [], table.InitialNodes, table.InitialNodes),
            TableFounding.Expect => new BootstrapPlan(BootstrapKind.Expected, [], table.Expect, table.ExpectOf),
            TableFounding.Seeds =>
                CreatePlanFromSeeds([.. options.Seeds.Select(seed => EndpointOf(GossipAddress.Parse(seed))!.Value)], advertised, table.Votes),
            _ => BootstrapPlan.Never,
        };

    /// <summary>
    /// Derives the bootstrap plan from the seeds. The plan lists the nodes that create the first table. A voting node that is not among its own seeds adds
    /// itself to the list. Such an extended list is used only if every listed node derives the same list.
    /// </summary>
    private static BootstrapPlan CreatePlanFromSeeds(ImmutableArray<NodeEndpoint> seeds, NodeEndpoint advertised, bool votes)
    {
        var useSeedsAsGiven = !votes || seeds.Length == 0 || seeds.Length == Configuration.MaxBootstrapNodes
            || seeds.Any(seed => seed.SharesAddressWith(advertised));
        var self = advertised.HasSocket && seeds.Any(seed => seed.HasSocket) ? advertised.SocketPart : advertised.Web is null ? advertised : advertised.WebPart;
        return useSeedsAsGiven
            ? new BootstrapPlan(BootstrapKind.Listed, seeds)
            : new BootstrapPlan(BootstrapKind.Listed, [.. seeds, self]) { IsInferred = true };
    }

    /// <summary>Gets the endpoint of an address, or null if the address is a name that would have to be resolved.</summary>
    private static NodeEndpoint? EndpointOf(GossipAddress address) =>
        address.Web is { } web ? NodeEndpoint.From(web) : address.Ip is { } ip ? NodeEndpoint.From(ip, (ushort)address.Port) : null;
}
