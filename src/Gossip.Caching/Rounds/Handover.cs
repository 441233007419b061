namespace Gossip.Caching;

/// <summary>In each round, sends this node's entries to those of their owners that may lack them, and then drops the ones that it does not own.</summary>
internal sealed class Handover(RoundKeeper rounds, EntryTable table, CacheLink link)
{
    /// <summary>Small enough not to hold up the reads that share the connection.</summary>
    private const int BatchBytes = 256 << 10;

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var round = await rounds.WaitAsync(static round => round.Id != Round.None, stopping).ConfigureAwait(false);
            using var superseded = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var running = RunAsync(round, superseded.Token);
            await rounds.WaitAsync(next => next.Id != round.Id, stopping).ConfigureAwait(false);
            await superseded.CancelAsync().ConfigureAwait(false);
            try
            {
                await running.ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
            {
                // The next round takes up the rest.
            }
        }
    }

    private async Task RunAsync(Round round, CancellationToken cancellationToken)
    {
        if (!round.History.IsEmpty)
        {
            await SendAsync(round, cancellationToken).ConfigureAwait(false);
        }

        rounds.Change(roster => roster.OnHandedOver(round.Id));
    }

    private async Task SendAsync(Round round, CancellationToken cancellationToken)
    {
        var (keys, batches) = (table.Keys(), new Dictionary<ClusterMember, WireWriter>(ReferenceEqualityComparer.Instance));
        foreach (var key in keys)
        {
            foreach (var owner in round.OwnersOf(key).Where(owner => !owner.IsLocal && !round.HasAlwaysOwned(owner, key)))
            {
                if (table.Peek(key) is not { } item)
                {
                    continue;
                }

                var batch = batches.TryGetValue(owner, out var begun) ? begun : batches[owner] = WireWriter.Request(Operation.TakeOver, round.Id, size: 0);
                if (batch.Item(item).Written.Length >= BatchBytes && batches.Remove(owner))
                {
                    await SendAsync(owner, batch, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        await Task.WhenAll(batches.Select(batch => SendAsync(batch.Key, batch.Value, cancellationToken))).ConfigureAwait(false);
        foreach (var key in keys.Where(key => !round.OwnersOf(key).Any(static owner => owner.IsLocal)))
        {
            table.Release(round.Id, key);
        }
    }

    private async Task SendAsync(ClusterMember owner, WireWriter batch, CancellationToken cancellationToken)
    {
        while ((await link.AskAsync(owner, batch.Written, cancellationToken).ConfigureAwait(false)).Error is not null)
        {
            await link.PauseAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
