using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>One node's access to the queues of <see cref="QueueRules"/>. Thread-safe.</summary>
internal sealed class StoreQueues(INodeContext node, CoordinationSource source)
{
    /// <summary>Each read asks a majority. So when appends come faster than reads, the next read waits for more of them.</summary>
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(25);

    /// <summary>Divides values into appends that each fit an operation.</summary>
    public static IEnumerable<ImmutableArray<QueuedValue>> Split(IEnumerable<QueuedValue> values)
    {
        var part = ImmutableArray.CreateBuilder<QueuedValue>();
        var bytes = 0;
        foreach (var value in values)
        {
            if (part.Count == CoordinationLimits.MaxEdits || (part.Count > 0 && bytes + value.Value.Length > CoordinationLimits.MaxValueBytes))
            {
                yield return part.DrainToImmutable();
                bytes = 0;
            }

            part.Add(value);
            bytes += value.Value.Length;
        }

        if (part.Count > 0)
        {
            yield return part.DrainToImmutable();
        }
    }

    /// <summary>Appends all values or none. Returns the version of the last.</summary>
    /// <exception cref="CoordinationLimitException">The queues are full.</exception>
    /// <exception cref="CoordinationUnavailableException">No majority answers.</exception>
    public async Task<long> AppendAsync(AppendToQueues append, CancellationToken cancellationToken)
    {
        var result = await TryAppendAsync(append, cancellationToken).ConfigureAwait(false);
        return result.Outcome == CoordinationOutcome.Done ? result.Version : throw StoreUpgrader.CreateError(result.Share!);
    }

    /// <summary>Appends all values, or none if the queues are full. The result then has their <see cref="CoordinationResult.Share"/>.</summary>
    /// <exception cref="CoordinationUnavailableException">No majority answers.</exception>
    public async Task<CoordinationResult> TryAppendAsync(AppendToQueues append, CancellationToken cancellationToken)
    {
        var coordination = await source(cancellationToken).ConfigureAwait(false);
        var result = await coordination.AppendAsync(append, cancellationToken).ConfigureAwait(false);
        return result.Outcome == CoordinationOutcome.Done || result.Share is not null
            ? result
            : throw new CoordinationUnavailableException($"The store has refused the events as {result.Outcome}. Try again.", mayHaveHappened: false);
    }

    /// <summary>Reads the entries of a queue in order, and then those that are appended. It waits through outages, and ends when the node stops.</summary>
    /// <remarks>
    /// The first answer has all entries, and <see cref="StoreQueryResult.ReplacesChanges"/>. So has the first answer of a store that replaces this one.
    /// </remarks>
    public async IAsyncEnumerable<StoreQueryResult> FollowAsync(string queue, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        StoreQueryResult? seen = null;
        var isReplaced = true;
        while (isReplaced)
        {
            isReplaced = false;
            seen = null;
            await foreach (var answer in source.WatchAsync(node, Ask, cancellationToken).ConfigureAwait(false))
            {
                isReplaced = seen is not null && (answer.Register != seen.Register || answer.Version < seen.Version);
                if (isReplaced)
                {
                    break;
                }

                yield return answer with { Entries = answer.Entries.RemoveAll(static entry => !entry.IsQueued), ReplacesChanges = seen is null };
                seen = answer with { Entries = [] };
                if (answer.Entries.Length > 1)
                {
                    await Scheduler.For(node.TimeProvider).DelayAsync(BusyPause, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        StoreQuery Ask() => new(ReadKind.Entries, queue) { From = QueueRules.KeyOf(queue, (seen?.Version ?? 0) + 1) };
    }

    /// <summary>Lists the keys and versions of the entries that a queue has.</summary>
    public ValueTask<StoreQueryResult> ListKeysAsync(string queue, CancellationToken cancellationToken) =>
        source.ReadAllAsync(new StoreQuery(ReadKind.Keys, queue), cancellationToken);

    /// <summary>Removes at most <see cref="CoordinationLimits.MaxEdits"/> entries. Some may be gone already.</summary>
    public async Task RemoveAsync(IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        var coordination = await source(cancellationToken).ConfigureAwait(false);
        var deletions = keys.Distinct(StringComparer.Ordinal).Select(static key => new DeleteEntry(key));
        await coordination.WriteAsync(new WriteStore([], [.. deletions]) { SparesOwnEntries = true }, cancellationToken).ConfigureAwait(false);
    }
}
