using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Announces the cache, and gives the <see cref="SeatKeeper"/> its beats with gossip's view.</summary>
internal sealed class MemberWatch(GossipNode node, SeatKeeper keeper, CacheMetrics metrics, string application, ILogger logger, TimeProvider time)
{
    /// <summary>The key of the metadata whose value is the application's name.</summary>
    public const string Announcement = "gossip.cache";

    /// <summary>A read of 0.3 that names no round, and so changes nothing.</summary>
    private static readonly byte[] OldRequest = [2, .. new byte[31]];

    private static readonly TimeSpan StartPoll = TimeSpan.FromMilliseconds(10);

    private readonly HashSet<NodeInstance> _asked = [];
    private Dictionary<NodeInstance, bool> _hasCrashed = [];
    private long _writes;

    public async Task RunAsync(CancellationToken stopping)
    {
        await node.WaitForViewAsync(static view => view.Local.State != MemberState.Joining, stopping).ConfigureAwait(false);
        while (node.State == GossipNodeState.Starting)
        {
            await Task.Delay(StartPoll, time, stopping).ConfigureAwait(false);
        }

        using var timer = new PeriodicTimer(CacheTiming.Beat, time);
        for (var beats = 1L; node.State != GossipNodeState.Stopped; beats++)
        {
            try
            {
                await BeatAsync(seeksOldCaches: beats % CacheTiming.LostBeats == 0, stopping).ConfigureAwait(false);
            }
            catch (GossipException) when (node.State != GossipNodeState.Running)
            {
                // The node stops, or has left and may join again.
            }

            await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false);
        }
    }

    private async Task BeatAsync(bool seeksOldCaches, CancellationToken stopping)
    {
        if (!node.View.Local.Metadata.ContainsKey(Announcement))
        {
            await node.SetMetadataAsync(Announcement, application, stopping).ConfigureAwait(false);
        }

        var (view, writes) = (node.View, metrics.Writes);
        await FindCrashesAsync(view, stopping).ConfigureAwait(false);
        var others = view.Present.Where(static member => !member.IsLocal).ToList();
        var announced = others.Where(member => member.Metadata.TryGet<string>(Announcement, out var name) && name == application);
        if (!keeper.HasEnded)
        {
            keeper.Join(view.Local.Instance);
            keeper.Change(roster =>
            {
                roster.OnMembers(announced.Select(static member => member.Instance), instance => PresenceOf(instance, view), isAlone: others.Count == 0);
                if (roster.OnBeat(writes - _writes))
                {
                    ThreadPool.UnsafeQueueUserWorkItem(static keeper => keeper.Change(static roster => roster.OnPoolRan()), keeper, preferLocal: false);
                }
            });
        }

        _writes = writes;
        if (seeksOldCaches)
        {
            _asked.IntersectWith(others.Select(static member => member.Instance));
            others.FindAll(member => !member.Metadata.ContainsKey(Announcement) && _asked.Add(member.Instance)).ForEach(member => _ = WarnIfOldAsync(member));
        }
    }

    private Presence PresenceOf(NodeInstance instance, ClusterView view) => view.Find(instance.Id) switch
    {
        { } member when member.Instance != instance => member.Instance.Generation > instance.Generation ? Presence.Crashed : Presence.Absent,
        { State: MemberState.Leaving or MemberState.Left } => Presence.Left,
        { IsPresent: true } => Presence.Present,
        _ => _hasCrashed.GetValueOrDefault(instance) ? Presence.Crashed : Presence.Absent,
    };

    private async Task FindCrashesAsync(ClusterView view, CancellationToken stopping)
    {
        Dictionary<NodeInstance, bool> dead = [];
        foreach (var member in view.InState(MemberState.Dead))
        {
            dead[member.Instance] = _hasCrashed.TryGetValue(member.Instance, out var known) ? known
                : (await node.ExplainAsync(member.Id, stopping).ConfigureAwait(false))?.Evidence
                    .LastOrDefault(static evidence => evidence.Kind is EvidenceKind.StreamProbeRefused or EvidenceKind.Refuted or EvidenceKind.Replaced)
                    ?.Kind == EvidenceKind.StreamProbeRefused;
        }

        _hasCrashed = dead;
    }

    private async Task WarnIfOldAsync(ClusterMember member)
    {
        Task asking = node.Messages.RequestAsync(member.Id, CacheWire.StatusType, MessagePayload.FromBytes(OldRequest), null, CancellationToken.None);
        await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (asking.IsCompletedSuccessfully)
        {
            logger.OldCache(member.Name);
        }
    }
}
