using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Gossip.Testcontainers;

/// <summary>The Orleans client in the test's process. Its gossip node starts first, and watches the silos start.</summary>
internal sealed class TestClient : IAsyncDisposable
{
    /// <summary>One refusal is not enough, because other ids look like another key until a silo has told them.</summary>
    private const int MaxRefusals = 3;

    private readonly ClusterSettings _settings;
    private readonly PublishedPorts _ports;
    private IHost _host;
    private bool _isConnected;
    private int _refusals;

    /// <summary>False until a silo has answered with TLS. Tests may give the client TLS options that their silos do not need.</summary>
    private bool _usesTls;

    public TestClient(SiloCluster cluster)
    {
        _settings = cluster.Settings;
        _ports = new PublishedPorts(cluster);
        _host = Build(_settings.Id, _settings.Id);
    }

    public IClusterClient Orleans => _host.Services.GetRequiredService<IClusterClient>();

    public GossipNode Node => _host.Services.GetRequiredService<GossipNode>();

    public bool HasTls => Options.Tls is not null;

    private GossipClusteringOptions Options => _host.Services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;

    /// <summary>Joins the silos unless the node knows one. Returns why that has failed, or null.</summary>
    /// <exception cref="SiloClusterException">The silos refuse the client, so waiting cannot help.</exception>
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

        if (!_isConnected)
        {
            await AdaptAsync(results).ConfigureAwait(false);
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

    private static string? AdviseOn(JoinFailure failure) => failure switch
    {
        JoinFailure.TlsMismatch => "The silos use Gossip:Tls. Give the client its Tls options with ConfigureClient, or set Gossip__Tls to false.",
        JoinFailure.CertificateRefused or JoinFailure.NodeIdRefused => "Correct the Tls options that ConfigureClient gives the client.",
        JoinFailure.KeyMismatch => "The silos' code may replace EncryptionKeys. Let it add its keys instead, or give the client those with ConfigureClient.",
        JoinFailure.VersionMismatch => "If the silos set AcceptApplicationVersion, give the client an ApplicationVersion with ConfigureClient.",
        _ => null,
    };

    /// <summary>Follows what the silos have answered. Ids that they set in code win over their environment.</summary>
    private async Task AdaptAsync(IReadOnlyList<JoinResult> results)
    {
        if (Node.OtherCluster is var (clusterId, serviceId))
        {
            await RebuildAsync(clusterId, serviceId).ConfigureAwait(false);
        }
        else if (HasTls && !_usesTls && results.Any(static result => result.Failure == JoinFailure.TlsMismatch))
        {
            _usesTls = true;
            await RebuildAsync(Options.ClusterName, Options.ServiceId).ConfigureAwait(false);
        }
        else if (results.Count > 0 && results.All(result => IsRefusal(result.Failure)) && ++_refusals == MaxRefusals)
        {
            throw new SiloClusterException($"The silos refuse the client. {AdviseOn(results[0].Failure)}\n{results[0].Error?.Message}");
        }
    }

    /// <summary>A handshake also fails while a silo is starting behind its published port.</summary>
    private bool IsRefusal(JoinFailure failure) => AdviseOn(failure) is not null && !(failure == JoinFailure.TlsMismatch && _usesTls);

    private async Task RebuildAsync(string clusterId, string serviceId)
    {
        await DisposeAsync().ConfigureAwait(false);
        _host = Build(clusterId, serviceId);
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
            if (_usesTls)
            {
                options.UseTlsOnDialer();
            }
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
