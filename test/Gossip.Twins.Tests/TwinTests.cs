using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Tests that this library costs a cluster nothing which the same silos on Redis alone keep under the same faults.</summary>
[Long]
public sealed class TwinTests
{
    internal const string ScenesVariable = "GOSSIP_TWIN_SCENES";

    private const int DefaultSeeds = 20;
    private const int ScenesPerProcessor = 2;

    /// <summary>Refusals last 2 s, which leaves a busy machine two more seconds before a third probe of Orleans could fail.</summary>
    private static readonly string[] FixedScenes =
    [
        "Beside,3,Plain,Freeze-25,Reset-2-1,ResetAll-2",
        "Beside,2,SidecarsNoUdp,SidecarRestart-2,SidecarRestart-2-1,ClientsBlocked-20",
        "Alone,3,Plain,Starve-5-1,Cut-5-2,BlockThreads-12,Pause-12-1",
        "Beside,2,Plain,Burst,SlowHandler-2,CrashContainer",
    ];

    /// <summary>The finds of drawn scenes. In this one, Orleans rejects calls of clients, which must not poll the database.</summary>
    private static readonly string[] KeptScenes = ["Beside,2,Plain,Lose-0-0,DatabaseDown-23-0"];

    private static int AtOnce => ReadNumber("GOSSIP_TWINS_AT_ONCE", ScenesPerProcessor * Environment.ProcessorCount);

    private static string[]? NamedScenes =>
        Environment.GetEnvironmentVariable(ScenesVariable) is { Length: > 0 } scenes ? scenes.Split(' ', StringSplitOptions.RemoveEmptyEntries) : null;

    [Fact]
    public Task Fixed_scenes_harm_ours_no_more_than_the_control() => PlayAsync(RunsOf(FixedScenes), FixedScenes.Length);

    /// <summary>Plays the kept scenes, or those that the environment names.</summary>
    [Fact(Explicit = true)]
    public Task Chosen_scenes_harm_ours_no_more_than_the_control() => PlayAsync(RunsOf(NamedScenes ?? KeptScenes), AtOnce);

    [Fact(Explicit = true)]
    public Task Drawn_scenes_harm_ours_no_more_than_the_control()
    {
        var count = ReadNumber("GOSSIP_SEEDS", DefaultSeeds);
        var first = ReadNumber("GOSSIP_FIRST_SEED", Random.Shared.Next(int.MaxValue - count));
        TestContext.Current.SendDiagnosticMessage($"To repeat all of this: GOSSIP_FIRST_SEED={first} GOSSIP_SEEDS={count} .ci/run draws");
        return PlayAsync(Enumerable.Range(first, count).Select(static seed => new TwinRun($"seed-{seed}", RandomScene.Draw(seed))), AtOnce);
    }

    private static List<TwinRun> RunsOf(string[] scenes) =>
        [.. scenes.Select((text, index) => new TwinRun($"scene-{index + 1}", TwinScene.Parse(text)))];

    private static int ReadNumber(string variable, int fallback) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;

    private static async Task PlayAsync(IEnumerable<TwinRun> runs, int atOnce)
    {
        await NetworkTrial.SkipUnlessPossibleAsync(TwinRun.LogFolder);
        var failures = new ConcurrentQueue<string>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = TestContext.Current.CancellationToken };
        await Parallel.ForEachAsync(runs, options, async (run, _) =>
        {
            if (await run.RunAsync() is { } failure)
            {
                failures.Enqueue(failure);
            }
        });
        Assert.True(failures.IsEmpty, string.Join('\n', failures));
    }
}
