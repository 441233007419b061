using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>One answer to the question who leads. Without a leader, <paramref name="Failure"/> says why nobody could tell.</summary>
internal sealed record LeaderLookup(NodeInstance? Leader, string? Failure, Instant EndedAt);

/// <summary>
/// Remembers the leader of each election until it proves wrong. That needs no expiry, because a node refuses what it no longer leads. All callers share
/// each lookup. Thread-safe.
/// </summary>
internal sealed class KnownLeaders(INodeContext node, IElections elections)
{
    /// <summary>The number of elections at which the memory starts over.</summary>
    private const int MaxElections = 4096;

    /// <summary>The time between two lookups of one election.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<LeaderLookup>> _lookups = [with(StringComparer.Ordinal)];

    /// <summary>Gets the latest lookup, or a new one in place of one that has proved wrong.</summary>
    public Task<LeaderLookup> FindAsync(string election, LeaderLookup? wrong)
    {
        TaskCompletionSource<LeaderLookup> next;
        lock (_gate)
        {
            if (_lookups.TryGetValue(election, out var latest) && !IsUsedUp(latest, wrong))
            {
                return latest;
            }

            if (_lookups.Count == MaxElections)
            {
                _lookups.Clear();
            }

            next = new TaskCompletionSource<LeaderLookup>();
            _lookups[election] = next.Task;
        }

        _ = LookUpAsync(election, wrong, next);
        return next.Task;
    }

    private static bool IsUsedUp(Task<LeaderLookup> lookup, LeaderLookup? wrong) => lookup.IsCompleted && ReferenceEquals(lookup.Result, wrong);

    private async Task LookUpAsync(string election, LeaderLookup? previous, TaskCompletionSource<LeaderLookup> result)
    {
        try
        {
            if (previous is not null && Pause - node.TimeProvider.Since(previous.EndedAt) is { Ticks: > 0 } rest)
            {
                await Task.Delay(rest, node.TimeProvider, node.Stopped).ConfigureAwait(false);
            }

            var leader = await elections.FindLeaderAsync(election, node.Stopped).ConfigureAwait(false);
            result.SetResult(new LeaderLookup(leader, Failure: null, node.TimeProvider.GetInstant()));
        }
        catch (Exception e)
        {
            result.SetResult(new LeaderLookup(Leader: null, e.Message, node.TimeProvider.GetInstant())); // each caller checks whether the node still runs
        }
    }
}
