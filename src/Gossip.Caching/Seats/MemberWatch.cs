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
    private Task _announcing = Task.CompletedTask;
    private long _beats, _writes;

    /// <summary>Queues work for the thread pool, whose delay the others learn. Simulations starve a node here.</summary>
    public Action<Action> QueueForPool { get; set; } = static work => ThreadPool.UnsafeQueueUserWorkItem(static work => work(), work, preferLocal: false);

    public async Task RunAsync(CancellationToken stopping)
    {
        await node.WaitForViewAsync(static view => view.Local.State != MemberState.Joining, stopping).ConfigureAwait(false);
        while (node.State == GossipNodeState.Starting)
        {
            await Task.Delay(StartPoll, time, stopping).ConfigureAwait(false);
        }

        // The system's timers need the thread pool. If the beats waited for it, overload would look like a pause or a split.
        if (time == TimeProvider.System)
        {
            await Task.Factory.StartNew(BeatOnThisThread, stopping, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
            return;
        }

        using var timer = new PeriodicTimer(CacheTiming.Beat, time);
        while (TryBeat(stopping))
        {
            await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false);
        }

        void BeatOnThisThread()
        {
            while (!stopping.IsCancellationRequested && TryBeat(stopping))
            {
                stopping.WaitHandle.WaitOne(CacheTiming.Beat);
            }
        }
    }

    private static Presence PresenceOf(NodeInstance instance, ClusterView view) => view.Find(instance.Id) switch
    {
        { } member when member.Instance != instance => member.Instance.Generation > instance.Generation ? Presence.Crashed : Presence.Absent,
        { State: MemberState.Leaving or MemberState.Left } => Presence.Left,
        { State: MemberState.Suspect } => Presence.Suspected,
        { Verdict: MemberVerdict.Running } => Presence.Running,
        null or { Verdict: MemberVerdict.Silent } => Presence.Absent,
        _ => Presence.Crashed,
    };

    /// <summary>Returns false once the node has stopped.</summary>
    private bool TryBeat(CancellationToken stopping)
    {
        try
        {
            Announce(stopping);
            Beat(seeksOldCaches: ++_beats % CacheTiming.LostBeats == 0);
        }
        catch (GossipException) when (node.State != GossipNodeState.Running)
        {
            // The node stops, or has left and may join again.
        }

        return node.State != GossipNodeState.Stopped;
    }

    private void Announce(CancellationToken stopping)
    {
        if (_announcing.IsCompleted)
        {
            (var earlier, _announcing) = (_announcing, Task.CompletedTask);
            earlier.GetAwaiter().GetResult();
            _announcing = node.View.Local.Metadata.ContainsKey(Announcement) ? _announcing : node.SetMetadataAsync(Announcement, application, stopping);
        }
    }

    private void Beat(bool seeksOldCaches)
    {
        var (view, writes) = (node.View, metrics.Writes);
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
                    QueueForPool(() => keeper.Change(static roster => roster.OnPoolRan()));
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
