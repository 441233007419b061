using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Networks;

/// <summary>Three silos on an <see cref="ImpairedNetwork"/> that write to one target. For etcd, each host also runs a member.</summary>
internal sealed class NetworkSite(WriteTarget target, CancellationToken cancellationToken) : IAsyncDisposable
{
    private const int Hosts = 3;

    /// <summary>In memory, so that the figures are those of the network.</summary>
    private readonly DirectoryInfo _data = Directory.CreateDirectory($"/dev/shm/gossip-bench-{Environment.ProcessId}-{target}");
    private readonly ImpairedNetwork _network = new();
    private readonly List<SiloProcess> _silos = [];
    private readonly List<Process> _etcd = [];

    public async Task StartAsync()
    {
        await _network.StartAsync($"{target}", Hosts);
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        string[] seeds = [.. Enumerable.Range(0, Hosts).Select(static host => $"{ImpairedNetwork.AddressOf(host)}:11511")];
        foreach (var (host, settings) in SiloGroup.Settings(Hosts).Index())
        {
            _silos.Add(SiloProcess.Start(settings with
            {
                Network = _network.Hosts[host].Name,
                Address = seeds[host],
                Seeds = seeds,
                Key = key,
                DataDirectory = Path.Combine(_data.FullName, settings.Name),
                AcceptsLoss = true,
            }));
            if (target == WriteTarget.Etcd)
            {
                StartEtcd(host);
            }
        }

        await Task.WhenAll(_silos.Select(silo => silo.WhenAsync(static report => report.Active == Hosts, cancellationToken)));
        const int Entries = 5000 / Hosts;
        await Task.WhenAll(_silos.Select(silo => RunAsync(silo, new WriteLoad(Bytes: 150, Callers: 16) { Keys = Entries, MaxCalls = Entries })));
    }

    /// <summary>Runs a load on all silos at once, or on one after the other. Returns its results, and the bytes beyond those of the idle cluster.</summary>
    public async Task<(WriteResult[] Results, double Bytes)> MeasureAsync(LinkQuality link, WriteLoad load, bool inTurn)
    {
        var rest = TimeSpan.FromSeconds(5);
        await _network.SetAsync(link);
        await Task.Delay(rest, cancellationToken);
        var before = _network.BytesSent;
        await Task.Delay(rest, cancellationToken);
        var idleBytes = _network.BytesSent - before;

        var clock = Stopwatch.StartNew();
        before = _network.BytesSent;
        List<Task<WriteResult>> runs = [];
        foreach (var silo in _silos)
        {
            runs.Add(RunAsync(silo, load));
            if (inTurn)
            {
                await runs[^1];
            }
        }

        var results = await Task.WhenAll(runs);
        return (results, _network.BytesSent - before - (idleBytes * (clock.Elapsed / rest)));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(static silo => silo.KillAsync()));
        await Task.WhenAll(_silos.Select(static silo => silo.DisposeAsync().AsTask()));
        foreach (var member in _etcd)
        {
            member.Kill();
            await member.WaitForExitAsync(CancellationToken.None);
            member.Dispose();
        }

        await _network.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private static string PeerUrlOf(int host) => $"http://{ImpairedNetwork.AddressOf(host)}:2380";

    private Task<WriteResult> RunAsync(SiloProcess silo, WriteLoad load) =>
        silo.AskAsync<WriteResult>(Verb.Write, cancellationToken, JsonSerializer.Serialize(load with { Target = target }));

    private void StartEtcd(int host)
    {
        var members = string.Join(',', Enumerable.Range(0, Hosts).Select(static member => $"e{member}={PeerUrlOf(member)}"));
        string[] command =
        [
            "netns", "exec", _network.Hosts[host].Name, "etcd", $"--name=e{host}", $"--data-dir={_data.FullName}/e{host}", $"--initial-cluster={members}",
            $"--listen-peer-urls={PeerUrlOf(host)}", $"--initial-advertise-peer-urls={PeerUrlOf(host)}",
            $"--listen-client-urls={WriteLoad.EtcdUrl}", $"--advertise-client-urls={WriteLoad.EtcdUrl}", "--logger=zap", "--log-level=fatal",
        ];
        _etcd.Add(Process.Start(NetworkNamespace.Program, command));
    }
}
