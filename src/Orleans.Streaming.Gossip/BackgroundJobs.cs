using System.Collections.Concurrent;
using Gossip;

namespace Orleans.Streaming.Gossip;

/// <summary>Repeats a provider's background jobs, whatever they throw, and keeps their errors for the health check. Thread-safe.</summary>
internal sealed class BackgroundJobs(GossipNode node, StreamLog log)
{
    private readonly ConcurrentDictionary<string, string> _problems = new(StringComparer.Ordinal);

    /// <summary>Describes the jobs whose last run has failed.</summary>
    public IEnumerable<string> Problems => _problems.Values;

    /// <summary>Runs a job, with a pause after each run, until the token fires or the node stops. It does not throw.</summary>
    public async Task RepeatAsync(string job, Func<CancellationToken, Task> run, TimeSpan pause, CancellationToken stop)
    {
        while (!IsOver())
        {
            try
            {
                await run(stop).ConfigureAwait(false);
                _problems.TryRemove(job, out _);
            }
            catch (Exception e) when (IsOver() || e is CoordinationUnavailableException)
            {
                // The node itself reports that the store is unavailable.
            }
            catch (Exception e)
            {
                _problems[job] = log.OnJobFailed(job, e);
            }

            await Task.Delay(pause, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _problems.TryRemove(job, out _);

        bool IsOver() => stop.IsCancellationRequested || node.State != GossipNodeState.Running;
    }
}
