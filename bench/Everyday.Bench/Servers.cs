using System.Net;
using System.Net.Sockets;

namespace Everyday.Bench;

/// <summary>The servers of the peers, with their defaults, on loopback. Clients use the first port.</summary>
internal static class Servers
{
    /// <summary>Gets the command line of each server.</summary>
    public static IEnumerable<string[]> Of(SystemName system, int[] ports, string home) => system switch
    {
        SystemName.Nats => [["nats-server", "-a", "127.0.0.1", "-p", $"{ports[0]}"]],
        SystemName.Redis => [Redis(ports[0], home)],
        SystemName.RedisWithReplica => [Redis(ports[0], home), [.. Redis(ports[1], home), "--dbfilename", "replica.rdb", "--replicaof", "127.0.0.1", $"{ports[0]}"]],
        SystemName.Etcd => Enumerable.Range(0, 3).Select(i => new[]
        {
            "etcd", $"--name=e{i}", $"--data-dir={Path.Combine(home, $"e{i}")}",
            $"--listen-client-urls={Url(ports[i])}", $"--advertise-client-urls={Url(ports[i])}",
            $"--listen-peer-urls={Url(ports[3 + i])}", $"--initial-advertise-peer-urls={Url(ports[3 + i])}",
            $"--initial-cluster={string.Join(',', Enumerable.Range(0, 3).Select(k => $"e{k}={Url(ports[3 + k])}"))}",
        }),
        _ => [],
    };

    public static string Url(int port) => $"http://127.0.0.1:{port}";

    /// <summary>Waits until the system's server, if it has one, accepts connections.</summary>
    public static async Task WaitAsync(SystemName system, int port, CancellationToken token)
    {
        while (system is SystemName.Nats or SystemName.Redis or SystemName.RedisWithReplica or SystemName.Etcd)
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(IPAddress.Loopback, port, token);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(50, token);
            }
        }
    }

    private static string[] Redis(int port, string home) => ["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--dir", home];
}
