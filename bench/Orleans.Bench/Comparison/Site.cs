using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Comparison;

/// <summary>The processes of one cluster, with gossip or with Redis, on a network of their own. One silo is on a host that can be cut off.</summary>
internal sealed class Site(SeverableNetwork network) : IAsyncDisposable
{
    private const int KeyBytes = 32;
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("gossip-redis-");
    private Process? _redis;

    public List<SiloProcess> Silos { get; } = [];

    /// <inheritdoc cref="SiloSettings.IgnoresConnections"/>
    public bool IgnoresConnections { get; set; }

    /// <inheritdoc cref="SiloSettings.DeathVotesAfter"/>
    public TimeSpan? DeathVotesAfter { get; set; }

    /// <inheritdoc cref="SiloSettings.AddsGossip"/>
    public bool AddsGossip { get; set; }

    /// <inheritdoc cref="SiloSettings.Certificate"/>
    public byte[]? Certificate { get; set; }

    /// <inheritdoc cref="SiloSettings.Filters"/>
    public CallFilters Filters { get; set; }

    /// <inheritdoc cref="SiloSettings.GrainConnections"/>
    public Clustering.Gossip.GrainConnections? GrainConnections { get; set; }

    public static async Task<Site> CreateAsync() =>
        new(await SeverableNetwork.TryCreateAsync() ?? throw new InvalidOperationException("Network namespaces are needed: Linux, root and the package iproute2."));

    /// <summary>Starts the silos at once. Returns the time until each sees all as active, without the start of Redis.</summary>
    public async Task<TimeSpan> StartAsync(int count, bool usesRedis, int remote, CancellationToken cancellationToken)
    {
        await (usesRedis ? StartRedisAsync(cancellationToken) : Task.CompletedTask);
        var (all, key) = (SiloGroup.Settings(count), Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)));
        var clock = Stopwatch.StartNew();
        Silos.AddRange(all.Select((settings, index) => SiloProcess.Start(settings with
        {
            Network = HostOf(index).Namespace,
            Address = Move(settings.Address, index),
            Seeds = [.. settings.Seeds.Select(Move)],
            Key = key,
            IgnoresConnections = IgnoresConnections,
            DeathVotesAfter = DeathVotesAfter,
            AddsGossip = AddsGossip,
            Certificate = Certificate,
            Filters = Filters,
            GrainConnections = GrainConnections,
            Redis = usesRedis ? network.Left.Address : null,
        })));
        foreach (var silo in Silos)
        {
            while (await silo.AskAsync<int>(Verb.Count, cancellationToken) < count)
            {
                await Task.Delay(LookAgain, cancellationToken);
            }
        }

        return clock.Elapsed;

        SeverableNetwork.Site HostOf(int index) => index == remote ? network.Right : network.Left;

        string Move(string address, int index) => address.Replace("127.0.0.1", HostOf(index).Address, StringComparison.Ordinal);
    }

    /// <summary>Counts the traffic between the silos on the first silo's host, including TCP's own acknowledgements.</summary>
    public (long Packets, long Bytes) CountTraffic()
    {
        const int BytesColumn = 1;
        const int PacketsColumn = 2;
        var devices = File.ReadLines($"/proc/{Silos[0].ProcessId}/net/dev").Select(static line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries));
        var loopback = devices.First(static columns => columns[0] == "lo");
        return (long.Parse(loopback[PacketsColumn], CultureInfo.InvariantCulture), long.Parse(loopback[BytesColumn], CultureInfo.InvariantCulture));
    }

    public async Task CutAsync() => _ = await network.CutAsync() ? true : throw new InvalidOperationException("The network could not be cut.");

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));
        await Task.WhenAll(Silos.Select(static silo => silo.DisposeAsync().AsTask()));
        _redis?.Kill();
        _redis?.Dispose();
        _home.Delete(recursive: true);
        await network.DisposeAsync();
    }

    private async Task StartRedisAsync(CancellationToken cancellationToken)
    {
        // Protected mode admits only loopback. No other machine reaches this network.
        string[] command = ["netns", "exec", network.Left.Namespace, "redis-server", "--bind", network.Left.Address, "--protected-mode", "no", "--dir", _home.FullName];
        _redis = Process.Start(new ProcessStartInfo(NetworkNamespace.Program, command) { RedirectStandardOutput = true })!;
        while (await _redis.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line.Contains("Ready to accept", StringComparison.Ordinal))
            {
                return;
            }
        }

        throw new InvalidOperationException("Redis did not start. Install the package redis-server.");
    }
}
