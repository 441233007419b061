namespace Gossip.Testcontainers;

/// <summary>Ends a wait as soon as a silo that it waits for has exited. Neither Testcontainers nor Orleans' client would notice that.</summary>
internal static class SiloExitMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs some work. If the check throws meanwhile, or after the work has failed, its exception is the result.</summary>
    public static async Task RunAsync(Func<CancellationToken, Task> work, Func<CancellationToken, Task> throwIfExited, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var working = work(end.Token);
        try
        {
            while (!working.IsCompleted)
            {
                await working.WaitAsync(Interval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!working.IsCompletedSuccessfully)
                {
                    await throwIfExited(cancellationToken).ConfigureAwait(false);
                }
            }
        }
        catch
        {
            // Only a failure cancels, because the test's output consumers keep the token of their container's start.
            await end.CancelAsync().ConfigureAwait(false);
            await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        if (working.IsFaulted)
        {
            await throwIfExited(cancellationToken).ConfigureAwait(false);
        }

        await working.ConfigureAwait(false);
    }
}
