using System.Diagnostics;
using Gossip.Bench.Clusters;
using Gossip.Bench.Locks;
using Gossip.Bench.Reports;

namespace Gossip.Bench.Tables;

/// <summary>Runs all measurements of the table, in turn with the peer, in the same run and on the same disk.</summary>
internal sealed class TableCampaign(TableCommandLine command, TextWriter log)
{
    private const int Swaps = 13;
    private const int Killed = 14;
    private const int Started = 15;
    private const int Rows = 18;
    private const int Turns = 20;
    private const int Takeover = 21;
    private const int Watches = 22;
    private const int ManyWatches = 1000;
    private const int Flushes = 500;
    private const int FlushBytes = 256;

    private static readonly int[] Contenders = [10, 50];
    private static readonly int[] LockUsers = [1, 50];
    private static readonly int[] HeldLocks = [10, 10_000];
    private static readonly int[] LeaseSeconds = [2, 10];
    private static readonly int[] Starters = [30, 100];

    private readonly ResultSet _results = new();
    private readonly List<string> _notes = [];
    private bool _hasPeer;
    private int _failures;

    /// <summary>Runs all measurements, and writes the table of results.</summary>
    /// <returns>True when no measurement failed.</returns>
    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        await FindPeerAsync();
        Note($"{Environment.ProcessorCount} cores; three processes with a directory each on one disk, clients in a fourth; agents run with {string.Join(' ', AgentProgram.Settings.Select(setting => $"{setting.Key}={setting.Value}"))}.");
        try
        {
            for (var run = 1; run <= command.Runs; run++)
            {
                foreach (var isOurs in _hasPeer ? new[] { true, false } : [true])
                {
                    log.WriteLine($"{(isOurs ? "ours" : "peer")}, run {run} of {command.Runs}");
                    await MeasureAsync(isOurs, run, cancellationToken);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            _failures++;
            Note("A signal interrupted the run, so some measurements are missing.");
        }

        ResultTable.Write(log, _results, _notes, command.Peer);
        return _failures == 0;
    }

    private async Task FindPeerAsync()
    {
        var version = command.Peer ? await EtcdTable.FindVersionAsync() : null;
        _hasPeer = version is not null;
        if (version is not null)
        {
            Note($"The peer is {version} with its defaults, called through its JSON gateway. In both systems a swap needs no read, because each answer contains the next expected version.");
        }
        else if (command.Peer)
        {
            Note("SKIPPED the peer, because etcd is not installed. On Debian, install it with: apt-get install etcd-server");
        }
    }

    private async Task MeasureAsync(bool isOurs, int run, CancellationToken cancellationToken)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-bench-");
        try
        {
            MeasureDisk(Path.Combine(directory.FullName, "flushed"));
            await using ITableSide side = isOurs ? new GossipTable(directory.FullName) : new EtcdTable(directory.FullName);
            await side.StartAsync(cancellationToken);
            if (command.Only.Contains(Swaps))
            {
                await SwapSpeed.MeasureAloneAsync(side, _results, cancellationToken);
                foreach (var contenders in Contenders)
                {
                    await SwapSpeed.MeasureContendedAsync(side, contenders, _results, cancellationToken);
                }
            }

            if (command.Only.Contains(Rows))
            {
                await ManyRows.MeasureAsync(side, _results, cancellationToken);
            }

            if (command.Only.Contains(Killed))
            {
                // The kills are spread over the runs, so that a problem of one run does not affect all of them.
                var kills = (command.Kills * run / command.Runs) - (command.Kills * (run - 1) / command.Runs);
                await Failover.MeasureAsync(side, kills, _results, log, cancellationToken);
            }

            foreach (var clients in command.Only.Contains(Turns) ? LockUsers : [])
            {
                await LockSpeed.MeasureTurnsAsync(side, clients, _results, cancellationToken);
            }

            foreach (var held in command.Only.Contains(Turns) ? HeldLocks : [])
            {
                await LockSpeed.MeasureAmongHeldAsync(side, held, _results, cancellationToken);
            }

            foreach (var seconds in command.Only.Contains(Takeover) ? LeaseSeconds : [])
            {
                await LockSpeed.MeasureTakeoverAsync(side.Locks, side.Side, seconds, _results, cancellationToken);
            }

            if (command.Only.Contains(Watches))
            {
                await LockSpeed.MeasureWatchesAsync(side.Locks, side.Side, ManyWatches, _results, cancellationToken);
            }

            foreach (var clients in command.Only.Contains(Started) ? Starters : [])
            {
                await StartTogether.MeasureAsync(side, clients, inTurns: false, _results, cancellationToken);
                if (isOurs)
                {
                    await StartTogether.MeasureAsync(side, clients, inTurns: true, _results, cancellationToken);
                }
            }
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is MeasurementException or IOException or HttpRequestException or GossipException or OperationCanceledException)
        {
            _failures++;
            Note($"FAILED {(isOurs ? "ours" : "peer")}, run {run}: {e.Message}");
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Measures a flush of the disk, which is the lower limit for a commit.</summary>
    private void MeasureDisk(string path)
    {
        var latencies = new Latencies();
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        for (var flush = 0; flush < Flushes; flush++)
        {
            var start = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, new byte[FlushBytes], (long)flush * FlushBytes);
            RandomAccess.FlushToDisk(file);
            latencies.AddSince(start);
        }

        _results.Add(TableMetrics.DiskFlush, 0, Side.Ours, latencies.Median);
    }

    private void Note(string text)
    {
        _notes.Add(text);
        log.WriteLine(text);
    }
}
