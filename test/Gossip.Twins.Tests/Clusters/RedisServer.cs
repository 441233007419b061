using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>Redis on a machine of the test's network.</summary>
internal sealed partial class RedisServer(Machine machine, TestProcess process)
{
    private const int DefaultPort = 6379;

    public TestProcess Process => process;

    public static async Task<RedisServer> StartAsync(Machine machine, int port = DefaultPort)
    {
        var process = await machine.StartAsync("Redis", ["redis-server", "--port", $"{port}", "--protected-mode", "no", "--save", ""]);
        await process.WhenAsync("Ready to accept");
        return new RedisServer(machine, process);
    }

    /// <summary>Counts the reads of the whole membership table and of single rows. The table is the only hash.</summary>
    public async Task<long> CountReadsAsync()
    {
        var statistics = await machine.RunAsync("redis-cli", "info", "commandstats");
        return HashReads().Matches(statistics).Sum(static match => long.Parse(match.Groups["calls"].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"cmdstat_h(?:get|mget|getall):calls=(?<calls>\d+)")]
    private static partial Regex HashReads();
}
