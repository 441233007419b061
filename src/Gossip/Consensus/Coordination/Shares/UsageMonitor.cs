using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Knows how full the lock store is, and which nodes keep it small. A voter reads that from its own copy, and tells the others. Thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="getRegister">Gets the lock store, or null while this node has not opened it.</param>
internal sealed class UsageMonitor(INodeContext node, Func<RegisterHost?> getRegister)
{
    /// <summary>The time between two looks at the state, and so the shortest time between two announcements.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private volatile UsageAnnouncement? _own;

    /// <summary>The latest usage that this node knows, or null.</summary>
    public UsageAnnouncement? Latest => _own ?? UsageAnnouncement.ReadAll(node.View).MaxBy(static notice => notice.Version);

    public StoreUsage? Usage => Latest?.ToUsage();

    /// <summary>Like <see cref="Usage"/>, but a voter reads its live state, because writes can fill much of the store between two refreshes.</summary>
    public StoreUsage? CurrentUsage => _own is not null && getRegister() is { Held.State: CoordinationState state }
        ? UsageAnnouncement.Of(state).ToUsage()
        : Usage;

    /// <summary>The stream providers whose events the store has. Only a voter knows them.</summary>
    public IEnumerable<string> ProvidersWithEvents => _own is not null && getRegister() is { Held.State: CoordinationState state }
        ? QueueRules.ListFirsts(state.Store).Select(static first => QueueRules.ProviderOf(first.Key)).Distinct(StringComparer.Ordinal)
        : [];

    public static void AddMetrics(NodeMeter meter, TimeProvider time, Func<StoreUsage?> read)
    {
        meter.Gauge("gossip.store.size", "By", "Size of each share of the locks and the store, as far as this node knows.", Each(static share => share.Size));
        meter.Gauge("gossip.store.max.size", "By", "Size that each share can reach while the other shares keep theirs.", Each(static share => share.Limit));
        meter.Gauge("gossip.store.backlog.age", "s", "Age of the oldest event of streams that is not delivered yet.", AgeOfBacklog);

        IEnumerable<(long, KeyValuePair<string, object?>[])> AgeOfBacklog() => (read()?.Shares ?? [])
            .Where(static share => share.Name == ShareKind.Events.Name())
            .Select(share => (Math.Max(0, (long)((time.GetUtcNow() - share.Oldest)?.TotalSeconds ?? 0)), Array.Empty<KeyValuePair<string, object?>>()));

        Func<IEnumerable<(long, KeyValuePair<string, object?>[])>> Each(Func<StoreShare, long> select) =>
            () => (read()?.Shares ?? []).Select(share => (select(share), new KeyValuePair<string, object?>[] { new("gossip.share", share.Name) }));
    }

    /// <summary>Reads this node's copy of the state, if it votes.</summary>
    public async Task RefreshAsync(RegisterHost register, CancellationToken cancellationToken) => await register.Pump.InvokeAsync(
        (engine, _) => _own = engine is { IsVoter: true, Acceptor.Value.State: CoordinationState state } ? UsageAnnouncement.Of(state) : null,
        cancellationToken).ConfigureAwait(false);

    /// <summary>Announces the usage while this node votes, and logs the nodes that a large store excludes. Runs until the node stops.</summary>
    public async Task RunAsync(RegisterHost register)
    {
        var scheduler = Scheduler.For(node.TimeProvider);
        UsageAnnouncement? announced = null;
        while (true)
        {
            await RefreshAsync(register, node.Stopped).ConfigureAwait(false);
            var notice = _own?.RoundUp();
            if (HasUsageChanged(announced, notice) && await TryAnnounceAsync(notice).ConfigureAwait(false))
            {
                announced = notice;
            }

            await scheduler.DelayAsync(Period, node.Stopped).ConfigureAwait(false);
        }
    }

    /// <summary>Compares two announcements without their versions, because the version rises with every write.</summary>
    private static bool HasUsageChanged(UsageAnnouncement? announced, UsageAnnouncement? current)
    {
        if (announced is null || current is null)
        {
            return announced != current;
        }

        return announced != current with { Version = announced.Version };
    }

    private async Task<bool> TryAnnounceAsync(UsageAnnouncement? notice)
    {
        try
        {
            await node.AnnounceAsync(
                UsageAnnouncement.MetadataKey, notice is null ? null : (MetadataValue?)notice.Encode(), node.Stopped).ConfigureAwait(false);
            return true;
        }
        catch (GossipException)
        {
            return false; // the node's metadata leaves no room, or the node has left
        }
    }
}
