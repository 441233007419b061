using Gossip.Testcontainers;
using Xunit;

namespace Gossip.Containers.Tests.Silos;

/// <summary>The outcomes of the grain calls that were made during an action. No call is retried.</summary>
internal sealed record GrainCalls(int Answered, int Failed)
{
    public const int Grains = 30;

    private const int Callers = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Calls random grains through some silos until an action has finished.</summary>
    public static async Task<GrainCalls> DuringAsync(SiloContainer[] silos, Func<Task> action)
    {
        var acting = action();
        var callers = await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => CallAsync(silos[caller % silos.Length], acting)));
        await acting;

        var calls = new GrainCalls(callers.Sum(static caller => caller.Answered), callers.Sum(static caller => caller.Failed));
        TestContext.Current.SendDiagnosticMessage($"{calls}");
        return calls;
    }

    private static async Task<GrainCalls> CallAsync(SiloContainer silo, Task until)
    {
        List<string?> answers = [];
        while (!until.IsCompleted)
        {
            answers.Add(await silo.TryCallAsync(Random.Shared.Next(Grains)));
            await Task.Delay(Pause, TestContext.Current.CancellationToken);
        }

        var failed = answers.Count(static answer => answer is null);
        return new GrainCalls(answers.Count - failed, failed);
    }
}
