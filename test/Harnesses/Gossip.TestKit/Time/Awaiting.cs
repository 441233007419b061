using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Xunit;
using Xunit.Sdk;

namespace Gossip.Tests.Transport;

/// <summary>Waits for conditions, never for a time. The deadline only ends a test that would hang, and prints the condition and the nodes' logs.</summary>
internal static class Awaiting
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(5);

    /// <summary>The <c>SilenceTimeout</c> of nodes with real clocks. It outlasts the stalls of a busy machine.</summary>
    public static TimeSpan Silence { get; } = TimeSpan.FromSeconds(20);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static Task<T> NextAsync<T>(this Channel<T> channel, [CallerArgumentExpression(nameof(channel))] string text = "") =>
        channel.Reader.ReadAsync(Token).AsTask().InTime(text);

    public static async Task InTime(this Task task, [CallerArgumentExpression(nameof(task))] string text = "")
    {
        await task.WaitAsync(Deadline, VirtualRun.TimeOfTest, Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (task.IsCompleted ? task : throw TimedOut(text));
    }

    public static async Task<T> InTime<T>(this Task<T> task, [CallerArgumentExpression(nameof(task))] string text = "")
    {
        await ((Task)task).InTime(text).ConfigureAwait(false);
        return await task;
    }

    public static Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        UntilAsync(() => Task.FromResult(condition()), text: text);

    public static async Task UntilAsync(Func<Task<bool>> condition, TimeSpan? deadline = null, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        var time = VirtualRun.TimeOfTest;
        var start = time.GetTimestamp();
        while (!await condition())
        {
            await Task.Delay(time.GetElapsedTime(start) < (deadline ?? Deadline) ? PollPeriod : throw TimedOut(text), time, Token);
        }
    }

    private static XunitException TimedOut(string text) => new($"Timed out waiting for: {text}\nThe last lines of the nodes' logs:\n{TestLog.Read()}");
}
