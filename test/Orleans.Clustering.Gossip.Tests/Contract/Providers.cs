using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Starts and finds providers in a <see cref="LocalCluster"/>, each on its own node. They share one table, which the first one creates.</summary>
internal static class Providers
{
    private const int Voters = 3;

    /// <summary>The timeout of a call while coordinators are killed. It is long enough that every call succeeds.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static Task<LocalCluster> StartAsync(int nodes, string? name = null) =>
        new LocalCluster { Name = name ?? LocalCluster.NewName() }.SetUpAsync(async cluster =>
        {
            for (var i = 0; i < nodes; i++)
            {
                await cluster.AddProviderAsync(options => options.Table!.Founding = options.Seeds.Count == 0 ? TableFounding.Single : TableFounding.Never);
            }
        });

    /// <summary>
    /// Starts three providers that keep the table on disk, and whose coordinator is killed repeatedly.
    /// Only the handles of further nodes, which do not vote, are listed.
    /// </summary>
    public static Task<LocalCluster> StartKillingAsync(int nodes) => new LocalCluster { StopsAtOnce = true }.SetUpAsync(async cluster =>
    {
        var voters = new GossipNode[Voters];
        for (var i = 0; i < Voters; i++)
        {
            voters[i] = await StartVoterAsync(cluster, i);
        }

        foreach (var voter in voters)
        {
            await Awaiting.UntilAsync(async () => (await voter.GetTableStatusAsync(TestContext.Current.CancellationToken)).IsVoter);
        }

        for (var i = 0; i < nodes; i++)
        {
            await cluster.AddProviderAsync(
                static options => (options.Table!.Votes, options.Table.Founding, options.Table.OperationTimeout) = (false, TableFounding.Never, Patience));
        }

        cluster.KeepKillingCoordinator(voters, index => StartVoterAsync(cluster, index));
    });

    /// <summary>Gets a provider. Numbers beyond the last begin again.</summary>
    public static ProviderHandle Handle(this LocalCluster cluster, int index)
    {
        ProviderHandle[] handles = [.. cluster.Hosts<ProviderHandle>().Where(static handle => handle.Node.Options.Table!.DataDirectory is null)];
        return handles[index % handles.Length];
    }

    public static IMembershipTable Table(this LocalCluster cluster, int index) => cluster.Handle(index).Table;

    public static async Task<ProviderHandle> AddProviderAsync(this LocalCluster cluster, Action<GossipClusteringOptions> configure)
    {
        var handle = Add(cluster, configure);
        await handle.Table.InitializeMembershipTableAsync(true, CancellationToken.None);
        return handle;
    }

    /// <summary>Creates a client that watches the cluster.</summary>
    public static ProviderHandle NewClient(this LocalCluster cluster, Action<GossipClusteringOptions>? configure = null) =>
        ProviderHandle.Client(cluster.Name, options =>
        {
            Configure(options, []);
            cluster.AddSeeds(options);
            configure?.Invoke(options);
        });

    public static void Configure(GossipClusteringOptions options, IEnumerable<string> seeds)
    {
        LocalCluster.SetDefaults(options);
        options.StopTimeout = TimeSpan.FromSeconds(2);
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }
    }

    private static ProviderHandle Add(LocalCluster cluster, Action<GossipClusteringOptions> configure)
    {
        var handle = ProviderHandle.Silo(cluster.Name, options =>
        {
            Configure(options, []);
            cluster.AddSeeds(options);
            configure(options);
        });
        cluster.Adopt(handle.Node, handle);
        return handle;
    }

    private static async Task<GossipNode> StartVoterAsync(LocalCluster cluster, int index)
    {
        var voter = Add(cluster, options =>
        {
            options.NodeId = $"voter-{index}";
            options.Table!.Founding = index == 0 ? TableFounding.Single : TableFounding.Never;
            options.Table.DataDirectory = cluster.DirectoryOf(index);
        });
        await voter.Node.StartAsync();
        return voter.Node;
    }
}
