using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Gossip.Primitives;
using Gossip.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.World;

/// <summary>Runs whole nodes in their hosts, on one thread, with simulated time, network and disks. A script awaits as an application would.</summary>
internal sealed class NodeWorld
{
    /// <summary>The simulated time after which a script counts as hanging.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromHours(30);

    private static readonly TimeSpan CleanUpTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);

    private readonly List<SimulatedDisk> _disks = [];
    private TextWriter? _log;
    private Exception? _failure;

    public NodeWorld(ulong seed, TextWriter? log)
    {
        (Seed, Random, _log) = (seed, new SeededRandom(SeededRandom.Mix(seed)), log);
        Network = new NodeNetwork(Time, new SeededRandom(~seed), Counts);
    }

    public ulong Seed { get; }

    public VirtualTime Time { get; } = new();

    public SeededRandom Random { get; }

    public HappeningCounts Counts { get; } = new();

    public NodeNetwork Network { get; }

    /// <summary>All processes that have been started.</summary>
    public List<NodeProcess> Processes { get; } = [];

    /// <summary>By how much the wall clocks of machines are wrong.</summary>
    public Dictionary<int, TimeSpan> ClockSkews { get; } = [];

    /// <summary>Why a check has demanded less of this run than usual.</summary>
    public HashSet<Excuse> Excuses { get; } = [];

    /// <summary>The limits whose causes have occurred in this run.</summary>
    public HashSet<KnownLimit> Causes { get; } = [];

    /// <summary>Injects a bug into each host.</summary>
    public Action<IServiceCollection>? Bug { get; init; }

    public long Events { get; private set; }

    /// <summary>A hash of the times of all events, and of the notes. Two runs of one seed have the same hash.</summary>
    public TraceHash Trace { get; } = new();

    /// <summary>How the run ended, for the report.</summary>
    public string Result { get; set; } = "";

    public bool IsLogging => _log is not null;

    public bool IsOver { get; private set; }

    /// <summary>Occurs after each event.</summary>
    public event Action? Happened;

    /// <summary>Advances the time until a script has ended, or until work in the background has failed.</summary>
    public async Task PlayAsync(Func<NodeWorld, Task> script)
    {
        var playing = script(this);
        if (!await RunAsync(Longest, () => playing.IsCompleted || _failure is not null))
        {
            throw new ViolationException("progress", "the script does not end");
        }

        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        await playing;
    }

    /// <summary>Ends all processes, so that the next world has the thread for itself.</summary>
    public async Task EndAsync()
    {
        (IsOver, Happened, _log) = (true, null, null);
        Processes.ForEach(static process => process.Crash());
        await RunAsync(CleanUpTime, () => Processes.TrueForAll(static process => process.Ended.IsCompleted));
        _disks.ForEach(static disk => disk.Delete());
    }

    /// <summary>Lets work run in the background. Its exception ends the run.</summary>
    public void Watch(Task work) => _ = work.ContinueWith(
        failed => Fail(failed.Exception!.InnerException!), CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    public void Fail(Exception error) => _failure ??= error;

    public SimulatedDisk CreateDisk()
    {
        _disks.Add(new SimulatedDisk(Random));
        return _disks[^1];
    }

    /// <summary>Records what an operator or a fault does.</summary>
    public void Note(string text)
    {
        Trace.Add(MemoryMarshal.AsBytes(text.AsSpan()));
        Log("----", text);
    }

    public void Log(string source, string text) => _log?.WriteLine($"{Time.Now.TotalSeconds,8:F3} {source} {text}");

    public Task PassAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    /// <summary>Waits for a condition, and returns whether it became true in time.</summary>
    public async Task<bool> UntilAsync(double seconds, Func<bool> condition)
    {
        for (var end = Time.Now + TimeSpan.FromSeconds(seconds); !condition(); await Task.Delay(PollPeriod, Time))
        {
            if (Time.Now >= end)
            {
                return false;
            }
        }

        return true;
    }

    public TimeSpan Between(TimeSpan least, TimeSpan most) => least + TimeSpan.FromTicks(Random.NextTicks((most - least).Ticks));

    public double Between(double least, double most) => least + (Random.NextDouble() * (most - least));

    public T Pick<T>(params IReadOnlyList<T> from) => from[Random.Next(from.Count)];

    private async Task<bool> RunAsync(TimeSpan time, Func<bool> until)
    {
        var end = Time.Now + time;
        await LonePool.WhenQuiet();
        while (!until())
        {
            if (!Time.TryNext(end))
            {
                return false;
            }

            await LonePool.WhenQuiet();
            Events++;
            Trace.Add((ulong)Time.Now.Ticks);
            Happened?.Invoke();
        }

        return true;
    }
}
