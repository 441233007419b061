using System.Diagnostics;
using System.Globalization;
using Samples;
using StackExchange.Redis;

namespace Orleans.Bench.Peers;

/// <summary>A Redis process on loopback, which saves nothing unless its settings say so.</summary>
internal sealed class RedisServer(Process process, DirectoryInfo home, string address) : IDisposable
{
    public string Address => address;

    public static async Task<RedisServer> StartAsync(params string[] settings)
    {
        var port = FreePorts.FindConsecutive(1).ToString(CultureInfo.InvariantCulture);
        var home = Directory.CreateTempSubdirectory("gossip-redis-");
        string[] arguments = ["--bind", "127.0.0.1", "--port", port, "--save", "", "--dir", home.FullName, .. settings];
        var process = Process.Start(new ProcessStartInfo("redis-server", arguments) { RedirectStandardOutput = true })!;
        while (await process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Contains("Ready to accept", StringComparison.Ordinal))
            {
                return new RedisServer(process, home, $"127.0.0.1:{port}");
            }
        }

        process.Dispose();
        home.Delete(recursive: true);
        throw new InvalidOperationException($"Redis has ended at its start. Run 'redis-server --port {port}' to see why.");
    }

    /// <summary>Gets the server's own count of HGETALL, with which Orleans reads the state of a grain.</summary>
    public async Task<int> CountReadsAsync()
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(address, static options => options.AllowAdmin = true);
        var sections = await connection.GetServer(address).InfoAsync("commandstats");
        var figures = sections.SelectMany(static section => section).Single(static line => line.Key == "cmdstat_hgetall").Value;
        return int.Parse(figures.Split(',')[0]["calls=".Length..], CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
        home.Delete(recursive: true);
    }
}
