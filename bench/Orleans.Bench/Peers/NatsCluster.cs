using System.Diagnostics;
using NATS.Client.Core;
using Orleans.Streaming.NATS;
using Samples;

namespace Orleans.Bench.Peers;

/// <summary>Three NATS servers with JetStream on loopback. With their defaults, they acknowledge an event without a flush.</summary>
internal sealed class NatsCluster(Process[] servers, DirectoryInfo home, string url) : IDisposable
{
    private const int Replicas = 3;

    /// <summary>The provider asks for this mapping itself, but servers before 2.10, such as Debian's, ignore that.</summary>
    private const string Partitions = """mappings = {"events.*.*": "events.{{partition(8,1,2)}}.{{wildcard(1)}}.{{wildcard(2)}}"}""";

    public string Url => url;

    public static async Task<NatsCluster> StartAsync()
    {
        var ports = FreePorts.Find(2 * Replicas);
        var home = Directory.CreateTempSubdirectory("gossip-nats-");
        var settings = Path.Combine(home.FullName, "nats.conf");
        await File.WriteAllTextAsync(settings, Partitions);
        string[] routes = [.. ports.Skip(Replicas).Select(static port => $"nats://127.0.0.1:{port}")];
        Process[] servers = [.. routes.Select((route, i) => Start(
            "-js", "-sd", Path.Combine(home.FullName, $"{i}"), "-n", $"n{i}", "-a", "127.0.0.1", "-p", $"{ports[i]}",
            "-c", settings, "--cluster_name", "bench", "--cluster", route, "--routes", string.Join(',', routes)))];
        var elected = new TaskCompletionSource();
        foreach (var server in servers)
        {
            server.ErrorDataReceived += (_, line) => _ = line.Data?.Contains("metadata leader", StringComparison.Ordinal) == true && elected.TrySetResult();
            server.BeginErrorReadLine();
        }

        await elected.Task;
        return new NatsCluster(servers, home, $"nats://127.0.0.1:{ports[0]}");

        static Process Start(params string[] arguments) => Process.Start(new ProcessStartInfo("nats-server", arguments) { RedirectStandardError = true })!;
    }

    public static void Configure(NatsOptions options, string url)
    {
        options.StreamName = "bench";
        options.NumReplicas = Replicas;
        options.BatchSize = 20_000; // also the limit for unacknowledged events, and Orleans acknowledges seconds late
        options.NatsClientOptions = NatsOpts.Default with { Url = url };
    }

    public void Dispose()
    {
        foreach (var server in servers)
        {
            server.Kill();
            server.WaitForExit();
            server.Dispose();
        }

        home.Delete(recursive: true);
    }
}
