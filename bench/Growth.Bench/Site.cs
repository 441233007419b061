using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Samples;

namespace Growth.Bench;

/// <summary>Three members in this process, with a key, and for some ways a client. Their store is in memory.</summary>
internal sealed class Site(Way way) : IAsyncDisposable
{
    public const string Storage = "states";

    private const int Members = 3;

    private readonly int[] _ports = FreePorts.Find(Members);
    private readonly int _redisPort = FreePorts.Find(1)[0];
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly X509Certificate2 _certificate = CreateCertificate();
    private readonly List<IHost> _hosts = [];
    private Process? _redis;
    private int _names;

    public Way Way => way;

    /// <summary>The host that makes the calls: the client, or else the last member.</summary>
    public IServiceProvider Calling => _hosts[^1].Services;

    /// <summary>The host that receives them.</summary>
    public IServiceProvider Serving => _hosts[0].Services;

    public GossipNode Caller => Calling.GetRequiredService<GossipNode>();

    public GossipNode Server => Serving.GetRequiredService<GossipNode>();

    public string[] ToolArguments => ["--seed", $"127.0.0.1:{_ports[0]}", "--option", $"EncryptionKeys={_key}"];

    /// <summary>Gets a prefix that no earlier job has used.</summary>
    public string NewName() => $"job{++_names}-";

    public async Task StartAsync()
    {
        if (way == Way.Beside)
        {
            _redis = Process.Start("redis-server", ["--bind", "127.0.0.1", "--port", $"{_redisPort}", "--save", "", "--logfile", "/dev/null"]);
        }

        _hosts.AddRange(_ports.Select(BuildMember));
        await Task.WhenAll(_hosts.Select(static host => host.StartAsync()));
        await Server.WaitForMembersAsync(Members);
        await Server.Store.SetAsync("first", 1);
        while ((await Server.GetCoordinationStatusAsync())?.Voters.Count(static voter => voter.State == TableVoterState.Serving) != Members)
        {
            await Task.Delay(100);
        }

        if (way == Way.Client)
        {
            var builder = CreateBuilder();
            builder.UseOrleansClient(client => client.UseGossipClustering(Join));
            _hosts.Add(builder.Build());
            await _hosts[^1].StartAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Skip(Members).Select(static host => host.StopAsync()));
        await Task.WhenAll(_hosts.Take(Members).Select(static host => host.StopAsync()));
        _hosts.ForEach(static host => host.Dispose());
        _redis?.Kill();
        _redis?.Dispose();
        _certificate.Dispose();
    }

    private static HostApplicationBuilder CreateBuilder()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        return builder;
    }

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        using var created = new CertificateRequest("CN=bench", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return X509CertificateLoader.LoadPkcs12(created.Export(X509ContentType.Pkcs12), password: null);
    }

    private IHost BuildMember(int port)
    {
        var builder = CreateBuilder();
        if (way is Way.Silo or Way.Client or Way.Beside)
        {
            builder.UseOrleans(silo => ConfigureSilo(silo, options => JoinAsMember(options, port)));
            return builder.Build();
        }

        builder.Services.AddGossip(options => JoinAsMember(options, port));
        if (way == Way.Web)
        {
            builder.Services.AddGossipCache().AddSignalR().AddGossip();
        }

        return builder.Build();
    }

    private void ConfigureSilo(ISiloBuilder silo, Action<GossipOptions> join)
    {
        var ports = FreePorts.Find(2);
        silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]);
        if (way == Way.Beside)
        {
            silo.UseRedisClustering($"127.0.0.1:{_redisPort},abortConnect=false").AddGossip(join);
        }
        else
        {
            silo.UseGossipClustering(join);
        }

        silo.UseGossipReminders().AddGossipGrainStorage(Storage);
    }

    private void JoinAsMember(GossipOptions options, int port)
    {
        Join(options);
        options.BindAddress = $"127.0.0.1:{port}";
        options.Table ??= new TableOptions();
        options.Table.InitialNodes = Members;
        options.Table.AcceptLoss = true;
        if (way == Way.Tls)
        {
            options.Tls = new TlsOptions { CertificateSelector = () => _certificate, AuthoritiesSelector = () => [_certificate] };
        }
    }

    private void Join(GossipOptions options)
    {
        options.EncryptionKeys.Add(_key);
        Array.ForEach(_ports, port => options.Seeds.Add($"127.0.0.1:{port}"));
    }

    /// <summary>The usual lifetime would take Ctrl+C for itself.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
