using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Gossip.Tests;
using Gossip.Tests.Discovery.Dns;
using Node;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Plays the controller of a StatefulSet, with silos in processes as pods. A pod keeps its name and its volume when it restarts, but not its address.
/// </summary>
internal sealed class StatefulSet : IAsyncDisposable
{
    private const uint DnsSeconds = 5; // as long as CoreDNS lets answers be kept
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    /// <summary>The time for any change. The limit only keeps a test from hanging.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Manifest _manifest;
    private readonly string _program = BuiltProgram.Find("test", "Gossip.NodeProgram");
    private readonly DirectoryInfo _volumes = Directory.CreateTempSubdirectory("gossip-pods-");
    private readonly string _secret = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly ConcurrentDictionary<int, Pod> _pods = [];
    private readonly ConcurrentQueue<string> _log = [];
    private readonly FakeDns _dns;
    private int _addresses;

    public StatefulSet(Manifest manifest)
    {
        _manifest = manifest;
        _dns = new FakeDns((query, _) => [Answer(query)]);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private int Last => _pods.Count - 1;

    private string Log => string.Join('\n', _log);

    /// <summary>Starts a new cluster, and runs <c>gossip table init</c> in its first pod once all pods wait for a table.</summary>
    public async Task CreateAsync()
    {
        var starting = ScaleAsync(_manifest.Replicas);
        while (!starting.IsCompleted && !AreAllWaiting())
        {
            await Task.Delay(LookAgain, Token);
        }

        var start = new ProcessStartInfo("dotnet", [BuiltProgram.Find("src", "Gossip.Tool"), "table", "init"]);
        foreach (var (variable, value) in _pods[0].Environment)
        {
            start.Environment[variable] = value;
        }

        await using var tool = TestProcess.Start(start, _log.Enqueue);
        Assert.True(await tool.WaitForExitAsync() == 0, Log);
        await starting;

        bool AreAllWaiting() => Enumerable.Range(0, _manifest.Replicas)
            .All(ordinal => _log.Any(line =>
                line.StartsWith($"{_manifest.Service}-{ordinal} ", StringComparison.Ordinal) && line.Contains("gossip table init", StringComparison.Ordinal)));
    }

    /// <summary>Starts or stops the last pods, and waits until all are ready.</summary>
    public async Task ScaleAsync(int replicas)
    {
        while (_pods.Count < replicas)
        {
            Start(_pods.Count);
            if (_manifest.StartsInOrder)
            {
                await ReadyAsync(Last);
            }
        }

        while (_manifest.StartsInOrder && _pods.Count > replicas)
        {
            await StopAsync(Last);
        }

        await Task.WhenAll(_pods.Keys.Where(ordinal => ordinal >= replicas).Select(StopAsync));
        await Task.WhenAll(_pods.Keys.Select(ReadyAsync));
    }

    /// <summary>Restarts all pods, from the last one to the first. The next one follows when the one before is ready.</summary>
    public async Task UpdateAsync()
    {
        for (var ordinal = Last; ordinal >= 0; ordinal--)
        {
            await StopAsync(ordinal);
            Start(ordinal);
            await ReadyAsync(ordinal);
        }
    }

    /// <summary>Kills all pods, as a power failure does, and starts them again.</summary>
    public async Task LoseAllAsync()
    {
        var replicas = _pods.Count;
        await Task.WhenAll(_pods.Keys.Select(KillAsync));
        await ScaleAsync(replicas);
    }

    /// <summary>Loses the machine of a pod, with its volume.</summary>
    public async Task LoseVolumeAsync(int ordinal)
    {
        await KillAsync(ordinal);
        Directory.Delete(VolumeOf(ordinal), recursive: true);
        Start(ordinal);
        await ReadyAsync(ordinal);
    }

    /// <summary>Waits until all pods know each other and one table, and all silos are active. Returns the identity of the table.</summary>
    /// <param name="hasAllVoters">Whether to wait until the table lacks no voter.</param>
    public async Task<string> SettleAsync(bool hasAllVoters)
    {
        for (var start = TimeProvider.System.GetTimestamp(); ; await Task.Delay(LookAgain, Token))
        {
            var reports = await Task.WhenAll(_pods.Values.Select(static pod => pod.TryGetAsync<NodeReport>("/status", Token)));
            var silos = await Task.WhenAll(_pods.Values.Select(static pod => pod.TryGetAsync<SiloReport[]>("/silos", Token)));
            if (Array.TrueForAll(
                reports,
                report => report is { Table.Acceptors: > 0 }
                    && (report.Table.Diagnosis.Length == 0 || !hasAllVoters)
                    && report.Members.Count(static member => member.State == "Alive") == _pods.Count)
                && Array.TrueForAll(silos, view => view?.Count(static silo => silo.Status == "Active") == _pods.Count)
                && reports.DistinctBy(static report => report!.Table.Incarnation).Count() == 1)
            {
                return reports[0]!.Table.Incarnation;
            }

            var states = _pods.Values.Zip(reports, static (pod, report) => $"{pod.Name}: {report?.Table}, {string.Join<object>(' ', report?.Members ?? [])}");
            Assert.True(TimeProvider.System.GetElapsedTime(start) < Patience, $"{string.Join('\n', states)}\n{Log}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_pods.Values.Select(static pod => pod.DisposeAsync().AsTask()));
        await _dns.DisposeAsync();
        _volumes.Delete(recursive: true);
    }

    private void Start(int ordinal)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{_manifest.Service}-{ordinal}");
        var address = string.Create(CultureInfo.InvariantCulture, $"127.77.0.{++_addresses}");
        var environment = _manifest.Environment(name, address, _secret);
        foreach (var (variable, value) in environment)
        {
            environment[variable] = value.Replace(_manifest.MountPath, VolumeOf(ordinal), StringComparison.Ordinal);
        }

        environment["Gossip__DnsServers__0"] = $"{_dns.Endpoint}"; // which the cluster writes to /etc/resolv.conf
        environment["Gossip__Table__Founding"] = "Never"; // as for real pods: only a cluster on loopback starts by itself
        environment["Logging__LogLevel__Default"] = "Warning";
        environment["Logging__LogLevel__Gossip"] = "Information";
        environment["Logging__LogLevel__Orleans.Clustering"] = "Information";
        environment["Logging__Console__FormatterName"] = "simple";
        environment["Logging__Console__FormatterOptions__SingleLine"] = "true";
        environment["Logging__Console__FormatterOptions__TimestampFormat"] = "HH:mm:ss.fff ";
        environment["Silo"] = "true";
        environment["Orleans__Endpoints__AdvertisedIPAddress"] = address; // by itself, a silo on loopback shares 127.0.0.1 with those of other tests
        environment["Orleans__ClusterId"] = environment["Orleans__ServiceId"] = "pods";
        if (_manifest.StartsInOrder)
        {
            environment["servicesStartConcurrently"] = "true"; // see docs/internals/voters.md
        }

        _pods[ordinal] = new Pod(_manifest, name, address, _program, environment, _log.Enqueue);
    }

    private async Task ReadyAsync(int ordinal)
    {
        var pod = _pods[ordinal];
        await Task.WhenAny(pod.Ready, Task.Delay(Patience, Token));
        Assert.True(pod.Ready.IsCompletedSuccessfully, $"{pod.Name} is not ready. {pod.Failure}\n{Log}");
    }

    private async Task StopAsync(int ordinal)
    {
        await _pods[ordinal].StopAsync();
        await RemoveAsync(ordinal);
    }

    private async Task KillAsync(int ordinal)
    {
        await _pods[ordinal].KillAsync();
        await RemoveAsync(ordinal);
    }

    private async Task RemoveAsync(int ordinal)
    {
        _ = _pods.TryRemove(ordinal, out var pod);
        Assert.True(pod!.Failure is null, $"{pod.Name}: {pod.Failure}\n{Log}");
        await pod.DisposeAsync();
    }

    private string VolumeOf(int ordinal) => Path.Combine(_volumes.FullName, string.Create(CultureInfo.InvariantCulture, $"{ordinal}"));

    /// <summary>The addresses of all pods, or that the name does not exist.</summary>
    private byte[] Answer(byte[] query)
    {
        const int NoSuchName = 3;
        var (name, type) = DnsBytes.Asked(query);
        var pods = name == _manifest.Service ? _pods.Values.Where(pod => _manifest.PublishesAll || pod.Ready.IsCompletedSuccessfully).ToArray() : [];
        return DnsBytes.Reply(
            query,
            pods.Length == 0 ? NoSuchName : 0,
            answers: type == DnsBytes.A ? [.. pods.Select(pod => DnsBytes.Address(name, pod.Address, DnsSeconds))] : [],
            authorities: [DnsBytes.StartOfAuthority("local", DnsSeconds, DnsSeconds)]);
    }
}
