using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Everyday.Bench.Floors;
using Everyday.Bench.Sides;

namespace Everyday.Bench;

/// <summary>The role of one process. Number 0 makes the calls. <paramref name="Home"/> is the directory of the store, or empty.</summary>
internal sealed record AgentSettings(SystemName System, int Number, int[] Ports, string Key, string Home, Suite Suite)
{
    public static AgentSettings Parse(string[] words) =>
        new(Enum.Parse<SystemName>(words[0]), ParseNumber(words[1]), [.. words[2].Split(',').Select(ParseNumber)], words[3], words[4], Enum.Parse<Suite>(words[5]));

    public static int ParseNumber(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    public string[] ToArguments() => [System.ToString(), $"{Number}", string.Join(',', Ports), Key, Home, Suite.ToString()];
}

/// <summary>A process that calls or receives. It answers each line of its input on the main thread, so a busy pool does not delay a count.</summary>
internal static class Agent
{
    public const string Verb = "agent";

    public static void Run(AgentSettings settings)
    {
        Side side = settings.System switch
        {
            _ when settings.Suite == Suite.Farm => new FarmSide(),
            >= SystemName.Bare => new FloorSide(),
            SystemName.Nats => new NatsSide(),
            SystemName.Redis => new RedisSide(),
            SystemName.Etcd => new EtcdSide(),
            _ => new GossipSide(),
        };
        side.StartAsync(settings).GetAwaiter().GetResult();
        var (loops, stop) = (Array.Empty<Task<(long Failed, TimeSpan Slowest)>>(), new StrongBox<bool>());
        while (Console.ReadLine()?.Split(' ') is { } command)
        {
            if (command is ["start", var name, var atATime])
            {
                var (work, isOver) = (Enum.Parse<Work>(name), stop = new StrongBox<bool>());
                var call = side.Prepare(work);
                loops = [.. Enumerable.Range(0, AgentSettings.ParseNumber(atATime)).Select(loop => Task.Run(() => RepeatAsync(call, loop, isOver, work == Work.Set)))];
            }

            Volatile.Write(ref stop.Value, stop.Value || command is ["stop"]);
            Console.WriteLine(command switch
            {
                ["stop"] => $"{Task.WhenAll(loops).GetAwaiter().GetResult().Sum(static loop => loop.Failed)}",
                ["slowest"] => $"{Task.WhenAll(loops).GetAwaiter().GetResult().Max(static loop => loop.Slowest).TotalMilliseconds:0}",
                ["compiled"] => $"{Compiler.Seconds}",
                ["heap"] => $"{GC.GetTotalMemory(forceFullCollection: true)}",
                _ => $"{side.Counted} {Stopwatch.GetTimestamp()}",
            });
            if (command is ["leave"])
            {
                ((GossipSide)side).StopAsync().GetAwaiter().GetResult();
                return;
            }
        }
    }

    /// <summary>Makes one call after the other, and returns the number of failed ones. Only slow kinds of calls are timed, because that costs time too.</summary>
    private static async Task<(long Failed, TimeSpan Slowest)> RepeatAsync(Call call, int loop, StrongBox<bool> isOver, bool isTimed)
    {
        var (failed, slowest) = (0L, 0L);
        for (var turn = loop * 17; !Volatile.Read(ref isOver.Value); turn++)
        {
            var began = isTimed ? Stopwatch.GetTimestamp() : 0;
            failed += await call(turn) ? 0 : 1;
            slowest = isTimed ? Math.Max(slowest, Stopwatch.GetTimestamp() - began) : 0;
        }

        return (failed, Stopwatch.GetElapsedTime(0, slowest));
    }
}
