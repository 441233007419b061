using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net.Sockets;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Runtime.Placement;
using Orleans.TestingHost;
using Shop;
using Xunit;
using static Orleans.Clustering.Gossip.GrainConnections;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Orleans' two ports, with real silos and clients.</summary>
[Real]
public sealed class GrainConnectionTests
{
    private const string NoProof = "has not proved the cluster's key";

    private static long _lastGrain;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task By_default_only_clients_with_the_key_get_in()
    {
        await using var cluster = new KeyedCluster();
        var silo = await cluster.AddSiloAsync();
        var gateway = KeyedCluster.GatewayOf(silo);
        new TcpClient($"{gateway.Address}", gateway.Port).Dispose();
        using var silent = new TcpClient($"{gateway.Address}", silo.Address().Endpoint.Port);
        await cluster.AddSiloAsync();

        await CallEachSiloAsync(await cluster.AddClientAsync(), cluster.Silos);
        await CallEachSiloAsync(await cluster.AddStaticClientAsync(client => client.AddGossip(cluster.AddKey)), cluster.Silos);
        await Assert.ThrowsAnyAsync<OrleansException>(() => cluster.AddStaticClientAsync());
        await Assert.ThrowsAnyAsync<OrleansException>(
            () => cluster.AddStaticClientAsync(static client => client.AddGossip(static options => options.EncryptionKeys.Add(GossipKeys.Generate()))));

        await Awaiting.UntilAsync(() => cluster.Warnings.Any(line => line.Contains($"to Orleans' port {gateway}. It {NoProof}", StringComparison.Ordinal)));
        Assert.Contains(cluster.Warnings, static line => line.Contains("It has another key or ClusterId", StringComparison.Ordinal));
        Assert.Contains(cluster.Warnings, static line => line.Contains("It has not accepted this process' key", StringComparison.Ordinal));
        Assert.Equal(0, await ReadUntilClosedAsync(silent));
    }

    [Fact]
    public async Task Beside_a_database_the_ports_stay_open_by_default()
    {
        await using var cluster = new KeyedCluster(isBeside: true);
        await cluster.AddSiloAsync();

        await CallEachSiloAsync(await cluster.AddStaticClientAsync(), cluster.Silos);
        await CallEachSiloAsync(await cluster.AddClientAsync(), cluster.Silos);
    }

    /// <summary>Each new silo is called as soon as it is active, by the silo that stays and by the client.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rolling_updates_change_the_level_both_ways_without_a_failed_call(bool isBeside)
    {
        await using var cluster = new KeyedCluster(isBeside);
        await cluster.AddSiloAsync(Open);
        await cluster.AddSiloAsync(Open);
        var client = await cluster.AddClientAsync();

        foreach (var level in new[] { Authenticated, Encrypted, Authenticated, Open, Encrypted, Open })
        {
            foreach (var old in cluster.Silos.ToList())
            {
                var added = await cluster.AddSiloAsync(level);
                await Task.WhenAll(cluster.Silos.Append(client).Select(caller => CallEachSiloAsync(caller, cluster.Silos)));
                await CallThroughAsync(client, added);
                await cluster.StopAsync(old);
            }
        }

        Assert.DoesNotContain(cluster.Warnings, static line => line.Contains("cluster's key", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Client_without_the_key_is_cut_off_after_the_last_open_silo()
    {
        await using var cluster = new KeyedCluster();
        var guarded = await cluster.AddSiloAsync(Authenticated);
        var open = await cluster.AddSiloAsync(Open);
        var stranger = await cluster.AddStaticClientAsync();
        await CallEachSiloAsync(stranger, [guarded]);

        await cluster.StopAsync(open);

        await Awaiting.UntilAsync(() => cluster.Warnings.Any(static line => line.Contains(NoProof, StringComparison.Ordinal)));
        await Assert.ThrowsAnyAsync<Exception>(() => CallEachSiloAsync(stranger, [guarded]));
    }

    [Theory]
    [InlineData(Authenticated, true)]
    [InlineData(Encrypted, false)]
    public async Task Only_encrypted_calls_are_unreadable_on_the_wire(GrainConnections level, bool isReadable)
    {
        ConcurrentQueue<byte[]> sent = [];
        await using var cluster = new KeyedCluster();
        await cluster.AddSiloAsync(level);
        var client = await cluster.AddClientAsync(client => client.Configure<ClientConnectionOptions>(options => options.ConfigureConnection(
            builder => builder.Use(next => connection =>
            {
                connection.Transport = new Tap(connection.Transport, sent);
                return next(connection);
            }))));

        await client.Get<IGrainFactory>().GetGrain<IAmbientGrain>(0).GetAsync("a secret");

        Assert.Equal(isReadable, sent.SelectMany(static bytes => bytes).ToArray().IndexOf("a secret"u8) >= 0);
    }

    [Theory]
    [InlineData(Authenticated)]
    [InlineData(Encrypted)]
    public async Task Own_TLS_of_the_application_works_beside_the_guard(GrainConnections level)
    {
        using var certificate = TestAuthority.Common.Issue();
        await using var cluster = new KeyedCluster();
        await cluster.AddSiloAsync(level, silo => silo.UseTls(certificate, Trust));
        await cluster.AddSiloAsync(Open, silo => silo.UseTls(certificate, Trust));
        await cluster.AddSiloAsync(level, silo => silo.UseTls(certificate, Trust));

        await CallEachSiloAsync(await cluster.AddClientAsync(client => client.UseTls(certificate, Trust)), cluster.Silos);

        static void Trust(Connections.Security.TlsOptions tls)
        {
            tls.AllowAnyRemoteCertificate();
            tls.OnAuthenticateAsClient = static (_, options) => options.TargetHost = "node";
        }
    }

    [Fact]
    public async Task New_connections_follow_a_key_rotation()
    {
        await using var cluster = new KeyedCluster();
        var keys = (await cluster.AddSiloAsync(Encrypted)).Get<GossipNode>().Keys;
        var old = cluster.Key!;
        var next = Enumerable.Repeat(0, 100).Select(static _ => GossipKeys.Generate()).First(key => GossipKeys.Describe(key).Id != keys.Primary);

        keys.Add(next);
        keys.Use(next);
        await CallEachSiloAsync(await cluster.AddStaticClientAsync(client => client.AddGossip(cluster.AddKey)), cluster.Silos);
        keys.Remove(old);
        await Assert.ThrowsAnyAsync<OrleansException>(() => cluster.AddStaticClientAsync(client => client.AddGossip(cluster.AddKey)));
        cluster.Key = next;
        await cluster.AddSiloAsync(Encrypted);

        await CallEachSiloAsync(await cluster.AddClientAsync(), cluster.Silos);
    }

    [Fact]
    public async Task Level_without_a_key_fails_the_start()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => cluster.AddSiloAsync(static silo => silo.AddGossip(static options => options.GrainConnections = Encrypted)));

        Assert.Contains("GrainConnections is Encrypted, which needs a key", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_of_an_in_process_test_cluster_needs_no_key()
    {
        var key = GossipKeys.Generate();
        var builder = new InProcessTestClusterBuilder(initialSilosCount: 2);
        builder.ConfigureSilo((_, silo) => silo.UseSmallCache().UseGossipClustering(options => options.EncryptionKeys.Add(key)));
        await using var cluster = builder.Build();
        await cluster.DeployAsync(Token);

        Assert.Equal("", await cluster.Client.GetGrain<IAmbientGrain>(0).GetAsync("user"));
    }

    private static async Task CallEachSiloAsync(IHost caller, IEnumerable<IHost> silos)
    {
        foreach (var silo in silos)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo.Address());
            RequestContext.Set("user", "ana");
            Assert.Equal("ana", await caller.Get<IGrainFactory>().GetGrain<IAmbientGrain>(Interlocked.Increment(ref _lastGrain)).GetAsync("user"));
        }
    }

    /// <summary>Calls new grains until the client has connected to a silo's gateway, which then knows that client.</summary>
    private static async Task CallThroughAsync(IHost client, IHost silo)
    {
        var manager = Type.GetType("Orleans.Runtime.Messaging.ConnectionManager, Orleans.Core", throwOnError: true)!;
        var listConnected = manager.GetMethod("GetConnectedAddresses")!.CreateDelegate<Func<List<SiloAddress>>>(client.Services.GetService(manager));
        await Awaiting.UntilAsync(async () =>
        {
            await CallEachSiloAsync(client, [silo]);
            return listConnected().Exists(address => address.Endpoint.Equals(KeyedCluster.GatewayOf(silo)));
        });
    }

    private static async Task<int> ReadUntilClosedAsync(TcpClient connection)
    {
        try
        {
            return await connection.GetStream().ReadAsync(new byte[1], Token).AsTask().InTime();
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Records what a side sends.</summary>
    private sealed class Tap(IDuplexPipe transport, ConcurrentQueue<byte[]> sent) : PipeWriter, IDuplexPipe
    {
        private readonly ArrayBufferWriter<byte> _unflushed = new();

        public PipeReader Input => transport.Input;

        public PipeWriter Output => this;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

        public override void Advance(int bytes) => _unflushed.Advance(bytes);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            var bytes = _unflushed.WrittenSpan.ToArray();
            _unflushed.Clear();
            sent.Enqueue(bytes);
            return transport.Output.WriteAsync(bytes, cancellationToken);
        }

        public override void CancelPendingFlush() => transport.Output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => transport.Output.Complete(exception);
    }
}
