namespace Gossip.Runtime;

/// <summary>
/// Tries candidates in order, with overlapping attempts (RFC 8305, "happy eyeballs"). The next attempt starts when an earlier one fails, or after a short
/// delay. The first success cancels the remaining attempts.
/// </summary>
internal static class StaggeredAttempts
{
    /// <summary>The "Connection Attempt Delay" that RFC 8305 §5 recommends.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs the attempts.</summary>
    /// <returns>The results in the order in which they completed. If an attempt succeeded, its result is last.</returns>
    public static async Task<IReadOnlyList<TResult>> RunAsync<TCandidate, TResult>(
        IReadOnlyList<TCandidate> candidates,
        Func<TCandidate, CancellationToken, Task<TResult>> attempt,
        Func<TResult, bool> isSuccess,
        TimeProvider time,
        CancellationToken cancellationToken)
    {
        using var attemptsCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<TResult>> running = [];
        List<TResult> results = [];
        try
        {
            for (var next = 0; next < candidates.Count || running.Count > 0;)
            {
                if (next < candidates.Count)
                {
                    running.Add(attempt(candidates[next++], attemptsCts.Token));
                }

                Task first = Task.WhenAny(running);
                if (next < candidates.Count)
                {
                    await first.WaitAsync(Delay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                else
                {
                    await first.WaitAsync(cancellationToken).ConfigureAwait(false);
                }

                cancellationToken.ThrowIfCancellationRequested();
                foreach (var done in running.Where(static task => task.IsCompleted).ToList())
                {
                    running.Remove(done);
                    results.Add(await done.ConfigureAwait(false));
                    if (isSuccess(results[^1]))
                    {
                        return results;
                    }
                }
            }

            return results;
        }
        finally
        {
            await attemptsCts.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
