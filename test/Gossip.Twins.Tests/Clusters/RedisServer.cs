using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>One state of a grain, as the database has it.</summary>
internal sealed record StoredState(string GrainType, string GrainKey, string Name, string Json);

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

    /// <summary>Reads the states that Orleans has stored. Their keys have the form SERVICE/state/CLASS/KEY/NAME.</summary>
    public async Task<StoredState[]> ReadStatesAsync()
    {
        const string Script = """
            local rows = redis.call('keys', '*/state/*')
            for index, key in ipairs(rows) do rows[index] = key .. '/' .. redis.call('hget', key, 'data') end
            return rows
            """;
        var output = await machine.RunAsync("redis-cli", "--raw", "eval", Script, "0");
        var rows = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('/', 6));
        return [.. rows.Select(static parts => new StoredState(parts[2], parts[3], parts[4], parts[5]))];
    }

    [GeneratedRegex(@"cmdstat_h(?:get|mget|getall):calls=(?<calls>\d+)")]
    private static partial Regex HashReads();
}
