using System.Diagnostics;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Waits for a state of other processes.</summary>
internal static class Polling
{
    /// <summary>Less than the five minutes after which Orleans reads all reminders again, which would hide a silo that has not loaded them.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public static async Task<string> UntilAsync(string wanted, Func<Task<string>> read, Predicate<string> isRight)
    {
        var waiting = Stopwatch.StartNew();
        while (true)
        {
            var state = await read();
            if (isRight(state))
            {
                return state;
            }

            Assert.True(waiting.Elapsed < Patience, $"Waited for {wanted}, but found: {state}");
            await Task.Delay(Interval, TestContext.Current.CancellationToken);
        }
    }
}
