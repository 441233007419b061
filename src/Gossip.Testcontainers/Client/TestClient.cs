using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Gossip.Testcontainers;

/// <summary>The Orleans client in the test's process. Its gossip node starts first, and watches the silos start.</summary>
internal sealed class TestClient : IAsyncDisposable
{
    private readonly ClusterSettings _settings;
    private readonly PublishedPorts _ports;
    private IHost _host;
    private bool _isConnected;

    public TestClient(SiloCluster cluster)
    {
        _settings = cluster.Settings;
        _ports = new PublishedPorts(cluster);
        _host = Build(_settings.Id, _settings.Id);
    }

    public IClusterClient Orleans => _host.Services.GetRequiredService<IClusterClient>();

    public GossipNode Node => _host.Services.GetRequiredService<GossipNode>();

    /// <summary>Joins the silos unless the node knows one. Returns why that has failed, or null.</summary>
    public async Task<string?> JoinAsync(CancellationToken cancellationToken)
    {
        await Node.EnsureStartedAsync(cancellationToken).ConfigureAwait(false);
        if (Node.View.Present.Any(static member => !member.IsLocal))
        {
            return null;
        }

        var results = await Node.JoinAsync(_ports.Seeds, cancellationToken).ConfigureAwait(false);
        if (results.Any(static result => result.Succeeded))
        {
            return null;
        }

        // Ids that the silos set in code win over their environment.
        if (!_isConnected && Node.OtherCluster is var (clusterId, serviceId))
        {
            await DisposeAsync().ConfigureAwait(false);
            _host = Build(clusterId, serviceId);
        }

        return "No silo accepts the client. Each must call UseGossipClustering() and read environment variables. Ports in code need WithPorts. "
            + results.Select(static result => result.Error?.Message).FirstOrDefault();
    }

    /// <summary>Connects to the gateways, once. Call it when the silos are active.</summary>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (!_isConnected)
        {
            await _host.StartAsync(cancellationToken).ConfigureAwait(false);
            _isConnected = true;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The silos are about to be removed, and may be paused, so nothing is worth a long wait.
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        if (_isConnected)
        {
            await _host.StopAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
    }

    private IHost Build(string clusterId, string serviceId)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["Orleans:ClusterId"] = clusterId;
        builder.Configuration["Orleans:ServiceId"] = serviceId;
        builder.Services.AddSingleton<IHostLifetime, TestLifetime>();
        builder.UseOrleansClient(Configure);
        _ports.RedirectOrleans(builder.Services);
        return builder.Build();
    }

    private void Configure(IClientBuilder client)
    {
        client.AddGossip(options =>
        {
            options.EncryptionKeys.Add(_settings.Key);
            options.SeedProviders.Add(SeedProvider.From(_ => new(_ports.Seeds)));
            options.Dialer = _ports;
            options.TcpOnly = true;
        });
        if (_settings.HasExternalTable)
        {
            client.Services.AddSingleton<IGatewayListProvider>(_ports);
            client.Configure<GatewayOptions>(options => options.GatewayListRefreshPeriod = _ports.MaxStaleness);
        }
        else
        {
            client.UseGossipClustering();
        }

        client.UseConnectionRetryFilter(new FewRetries());
        _settings.ConfigureClient?.Invoke(client);
    }

    /// <summary>The silos are active by now. Orleans' default would hide a wrong setting, such as missing TLS, for minutes.</summary>
    private sealed class FewRetries : IClientConnectionRetryFilter
    {
        private int _left = 5;

        public async Task<bool> ShouldRetryConnectionAttempt(Exception exception, CancellationToken cancellationToken)
        {
            await Task.Delay(TimeSpan.FromSeconds(2), TimeProvider.System, cancellationToken).ConfigureAwait(false);
            _left--;
            return _left > 0;
        }
    }

    /// <summary>The default lifetime would take Ctrl+C from the test runner.</summary>
    private sealed class TestLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
