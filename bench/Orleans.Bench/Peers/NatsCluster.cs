using System.Diagnostics;
using NATS.Client.Core;
using Orleans.Streaming.NATS;
using Samples;

namespace Orleans.Bench.Peers;

/// <summary>Three NATS servers with JetStream on loopback. With their defaults, they acknowledge an event without a flush.</summary>
internal sealed class NatsCluster(Process[] servers, DirectoryInfo home, string url) : IDisposable
{
    private const int Replicas = 3;

    public string Url => url;

    /// <summary>Starts the servers. Returns null, and says why, if the installed one is too old.</summary>
    public static async Task<NatsCluster?> TryStartAsync()
    {
        using var asked = Process.Start(new ProcessStartInfo("nats-server", "-v") { RedirectStandardOutput = true })!;
        var version = Version.Parse((await asked.StandardOutput.ReadToEndAsync()).Split('v')[^1].Trim());
        if (version < new Version(2, 10))
        {
            Console.WriteLine($"JetStream is left out. Orleans' provider needs the subject transforms of nats-server 2.10, and this is {version}.");
            return null;
        }

        var ports = FreePorts.Find(2 * Replicas);
        var home = Directory.CreateTempSubdirectory("gossip-nats-");
        string[] routes = [.. ports.Skip(Replicas).Select(static port => $"nats://127.0.0.1:{port}")];
        Process[] servers = [.. routes.Select((route, i) => Start(
            "-js", "-sd", Path.Combine(home.FullName, $"{i}"), "-n", $"n{i}", "-a", "127.0.0.1", "-p", $"{ports[i]}",
            "--cluster_name", "bench", "--cluster", route, "--routes", string.Join(',', routes)))];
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
