using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Everyday.Bench.Sides;
using Samples;

namespace Everyday.Bench;

/// <summary>Starts the processes of each system once, and lets the systems take turns at each row, so that they meet the same machine.</summary>
internal sealed class Campaign(int runs, Suite suite, CancellationToken token) : IDisposable
{
    private const int RestartWriters = 4;

    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("everyday");
    private readonly Dictionary<SystemName, Process[]> _agents = []; // the caller comes first
    private readonly List<Process> _processes = [];
    private long _failures;

    /// <summary>Prints a table, and returns whether all calls succeeded.</summary>
    public async Task<bool> RunAsync(IEnumerable<Row> rows)
    {
        Console.WriteLine($"Calls a second: median (worst) of {runs} runs on {Environment.ProcessorCount} cores. Ratios are medians of those of each run.\n");
        await (suite is Suite.Floors or Suite.Writes ? ReportStepsAsync(rows) : ReportCallsAsync(rows));
        if (_agents.TryGetValue(SystemName.GossipFull, out var full))
        {
            await ReportFullStoreAsync(full);
        }

        if (suite == Suite.Farm && _agents.TryGetValue(SystemName.Gossip, out var servers))
        {
            await ReportFullCacheAsync(servers);
        }

        Console.WriteLine($"\n{_failures} calls failed.");
        return _failures == 0;
    }

    public void Dispose()
    {
        foreach (var process in Enumerable.Reverse(_processes))
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _directory.Delete(recursive: true);
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    private static double Ratio(List<double> rates, List<double> others) => Median(rates.Zip(others, static (a, b) => a / b));

    private static string Describe(List<double> rates) => $"{Median(rates):0} ({rates.Min():0})";

    private async Task ReportCallsAsync(IEnumerable<Row> rows)
    {
        Console.WriteLine("| Call | with key and metrics | peer | | ratio | goal | to the same without metrics |\n|---|---:|---|---:|---:|---:|---:|");
        foreach (var row in rows)
        {
            var rates = await MeasureInTurnsAsync(row, [SystemName.Gossip, SystemName.GossipWithoutMetrics, row.Peer]);
            var ratio = Ratio(rates[0], rates[2]);
            var goal = row.Goal == 0 ? "" : $"{row.Goal:0.0}{(row.IsMissedBy(ratio) ? " MISSED" : "")}";
            Console.WriteLine($"| {row.Name} | {Describe(rates[0])} | {row.Peer} | {Describe(rates[2])} | {ratio:0.00} | {goal} | {Ratio(rates[0], rates[1]):0.00} |");
        }
    }

    private async Task ReportStepsAsync(IEnumerable<Row> rows)
    {
        Console.WriteLine("| Call | with | | microseconds a call | ratio to the peer |\n|---|---|---:|---:|---:|");
        foreach (var row in rows)
        {
            SystemName[] systems = [.. Row.Steps.Union([row.Peer])];
            var rates = await MeasureInTurnsAsync(row, systems);
            foreach (var (system, rate) in systems.Zip(rates))
            {
                Console.WriteLine($"| {row.Name} | {system} | {Describe(rate)} | {1e6 / Median(rate):0.00} | {Ratio(rate, rates[^1]):0.00} |");
            }
        }
    }

    private async Task<List<double>[]> MeasureInTurnsAsync(Row row, SystemName[] systems)
    {
        var rates = Array.ConvertAll(systems, static _ => new List<double>());
        for (var run = 0; run < runs; run++)
        {
            for (var i = 0; i < systems.Length; i++)
            {
                rates[i].Add(await MeasureAsync(systems[i], row, isFirst: run == 0));
            }
        }

        return rates;
    }

    private async Task<double> MeasureAsync(SystemName system, Row row, bool isFirst)
    {
        var agents = _agents.GetValueOrDefault(system) ?? (_agents[system] = await StartAsync(system));
        var counting = row.Receivers == 0 ? agents[..1] : agents[1..(1 + row.Receivers)];
        await AskAsync(agents[0], $"start {row.Work} {row.AtATime}");
        await (isFirst
            ? Compiler.WarmUpAsync($"{row.Name}, {system}", async () => (await AskAllAsync(agents, "compiled")).Sum(), () => Task.Delay(Compiler.Step, token))
            : Task.Delay(Lead, token));
        var before = await Task.WhenAll(counting.Select(CountAsync));
        await Task.Delay(Measured, token);
        var after = await Task.WhenAll(counting.Select(CountAsync));
        _failures += long.Parse(await AskAsync(agents[0], "stop"), CultureInfo.InvariantCulture);
        for (var (last, now) = (-1L, 0L); now != last; (last, now) = (now, (await Task.WhenAll(counting.Select(CountAsync))).Sum(static one => one.Count)))
        {
            await Task.Delay(Lead, token); // for what is still on its way
        }

        return before.Zip(after, static (from, to) => (to.Count - from.Count) / Stopwatch.GetElapsedTime(from.At, to.At).TotalSeconds).Min();
    }

    /// <summary>Measures the heaps, and then restarts each voter as soon as the one before it reads again, while another voter writes.</summary>
    private async Task ReportFullStoreAsync(Process[] voters)
    {
        var heaps = await AskAllAsync(voters, "heap");
        Console.WriteLine($"\nThe largest heap of a voter is {heaps.Max() / (1 << 20):0} MiB, or {heaps.Max() / GossipSide.FullBytes:0.0} times the data (goal: at most 4).");
        List<string> restarts = [];
        for (var i = 0; i < voters.Length; i++)
        {
            var (writer, leaving, began) = (voters[(i + 2) % voters.Length], voters[i], Stopwatch.GetTimestamp());
            await AskAsync(writer, $"start {Work.Set} {RestartWriters}");
            await AskAsync(leaving, "leave");
            await leaving.WaitForExitAsync(token).WaitAsync(Patience, token);
            await CountAsync(voters[i] = Start(leaving.StartInfo.FileName, [.. leaving.StartInfo.ArgumentList], isServer: false));
            var time = Stopwatch.GetElapsedTime(began);
            await Task.Delay(Measured, token);
            _failures += long.Parse(await AskAsync(writer, "stop"), CultureInfo.InvariantCulture);
            restarts.Add($"{await AskAsync(writer, "slowest")} ms (back after {time.TotalSeconds:0.0} s)");
        }

        Console.WriteLine($"The slowest write while each voter restarts: {string.Join(", ", restarts)} (goal: below 1000 ms).");
    }

    /// <summary>Writes until each server has been given ten times its budget, and compares the heaps.</summary>
    private async Task ReportFullCacheAsync(Process[] servers)
    {
        const int Copies = 2;
        var before = await AskAllAsync(servers, "heap");
        var end = (await CountAsync(servers[0])).Count + (10L * FarmSide.CacheBudget * servers.Length / Copies / FarmSide.ValueSize);
        await AskAsync(servers[0], $"start {Work.CacheFill} 64");
        while ((await CountAsync(servers[0])).Count < end)
        {
            await Task.Delay(Lead, token);
        }

        _failures += long.Parse(await AskAsync(servers[0], "stop"), CultureInfo.InvariantCulture);
        var growth = (await AskAllAsync(servers, "heap")).Zip(before, static (to, from) => to - from).Max();
        Console.WriteLine($"\nAfter ten times its budget of {FarmSide.CacheBudget >> 20} MiB, a server's heap has grown by at most {growth / (1 << 20):0.0} MiB.");
    }

    private Task<double[]> AskAllAsync(Process[] agents, string command) =>
        Task.WhenAll(agents.Select(async agent => double.Parse(await AskAsync(agent, command), CultureInfo.InvariantCulture)));

    private async Task<(long Count, long At)> CountAsync(Process agent)
    {
        var words = (await AskAsync(agent, "count")).Split(' ');
        return (long.Parse(words[0], CultureInfo.InvariantCulture), long.Parse(words[1], CultureInfo.InvariantCulture));
    }

    private async Task<string> AskAsync(Process agent, string command)
    {
        await agent.StandardInput.WriteLineAsync(command.AsMemory(), token);
        return await agent.StandardOutput.ReadLineAsync(token).AsTask().WaitAsync(Patience, token) ?? throw new IOException($"A process ended instead of answering '{command}'.");
    }

    private async Task<Process[]> StartAsync(SystemName system)
    {
        var (ports, home) = (FreePorts.Find(6), _directory.CreateSubdirectory(system.ToString()).FullName);
        foreach (var server in Servers.Of(system, ports, home))
        {
            var process = Start(server[0], server[1..], isServer: true);
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
        }

        await Servers.WaitAsync(system, ports[0], token).WaitAsync(Patience, token);
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        var count = system == SystemName.Etcd ? 1
            : suite == Suite.Floors && Row.Steps.Contains(system) ? 5
            : suite is Suite.Messages or Suite.Floors ? 4 : 3;
        Process[] agents =
        [
            .. Enumerable.Range(0, count).Select(number => Start(
                Environment.ProcessPath!, [Agent.Verb, .. new AgentSettings(system, number, ports[..count], key, suite is Suite.Store or Suite.Writes ? home : "", suite).ToArguments()], isServer: false)),
        ];
        await Task.WhenAll(agents.Select(CountAsync));
        return agents;
    }

    private Process Start(string program, string[] arguments, bool isServer)
    {
        _processes.Add(Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = isServer })!);
        return _processes[^1];
    }
}
