using System.Net;
using Gossip;
using Microsoft.Extensions.Hosting;
using Samples;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos and clients with a key and real sockets, beside Redis or without a database.</summary>
internal sealed class KeyedCluster(bool isBeside = false) : IAsyncDisposable
{
    private readonly DatabaseCluster _hosts = new(Database.Redis);
    private readonly List<IHost> _silos = [];

    public string? Key { get; set; } = GossipKeys.Generate();

    public IReadOnlyList<IHost> Silos => _silos;

    public IEnumerable<string> Warnings => _hosts.Warnings.Lines;

    public async Task<IHost> AddSiloAsync(GrainConnections? level = null, Action<ISiloBuilder>? configure = null)
    {
        var host = await (isBeside ? _hosts.AddSiloAsync(Beside) : _hosts.AddAsync(builder => builder.UseOrleans(Alone)));
        _silos.Add(host);
        return host;

        void Beside(ISiloBuilder silo) => Finish(silo.AddGossip());

        void Alone(ISiloBuilder silo) => Finish(silo.UseSmallCache()
            .ConfigureEndpoints(_hosts.Address, FreePorts.FindConsecutive(1), FreePorts.FindConsecutive(1))
            .UseGossipClustering(options =>
            {
                AddSeeds(options);
                options.BindAddress = $"{_hosts.Address}:0";
                options.Table!.Founding = _silos.Count == 0 ? TableFounding.Single : TableFounding.Never;
            }));

        void Finish(ISiloBuilder silo)
        {
            silo.Configure<GossipClusteringOptions>(options => options.GrainConnections = level).Configure<GossipOptions>(AddKey);
            configure?.Invoke(silo);
        }
    }

    /// <summary>Adds a client with this package and the key.</summary>
    public Task<IHost> AddClientAsync(Action<IClientBuilder>? configure = null)
    {
        return isBeside
            ? _hosts.AddClientAsync(client => Finish(client.AddGossip()))
            : _hosts.AddAsync(builder => builder.UseOrleansClient(client => Finish(client.UseGossipClustering(AddSeeds))));

        void Finish(IClientBuilder client)
        {
            client.Configure<GossipOptions>(AddKey);
            configure?.Invoke(client);
        }
    }

    /// <summary>Adds a client that knows the first silo's gateway, and tries it once.</summary>
    public Task<IHost> AddStaticClientAsync(Action<IClientBuilder>? configure = null) => _hosts.AddAsync(builder => builder.UseOrleansClient(client =>
    {
        client.UseStaticClustering(GatewayOf(_silos[0])).UseConnectionRetryFilter(static (_, _) => Task.FromResult(false));
        configure?.Invoke(client);
    }));

    public static IPEndPoint GatewayOf(IHost silo) => silo.Get<ILocalSiloDetails>().GatewayAddress.Endpoint;

    public void AddKey(GossipOptions options)
    {
        if (Key is not null)
        {
            options.EncryptionKeys.Add(Key);
        }
    }

    public Task StopAsync(IHost silo)
    {
        _silos.Remove(silo);
        return _hosts.StopAsync(silo);
    }

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    private void AddSeeds(GossipOptions options) => _silos.ForEach(silo => options.Seeds.Add(silo.Get<GossipNode>().View.Local.Address.ToString()));
}
