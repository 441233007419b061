using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.PaxosHost;

/// <summary>
/// Gossips two values about a replicated register (the table or the lock store). The announcement (<c>PaxosAnnouncement</c>) describes this node's replica,
/// vote and register. The height is the register's version number. The first change after a quiet period is announced immediately, and further changes are
/// rate-limited.
/// </summary>
internal sealed class AnnouncementPublisher : IAsyncDisposable
{
    public const long NoHeight = -1;

    /// <summary>
    /// The minimum time between two announcements. Watchers of the table need to see changes quickly, but a burst of commits must not become a burst of gossip.
    /// </summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _due = new(0, 1);
    private readonly Lock _gate = new();
    private readonly RegisterGossipKeys _keys;
    private readonly INodeContext _node;
    private readonly Scheduler _scheduler;
    private readonly Action<MetadataLimitException> _onRefused;
    private readonly Task _run;
    private PaxosAnnouncement? _announcement;
    private long _height = NoHeight;
    private bool _isWithdrawn;

    /// <param name="keys">The keys under which the announcement and the height are announced.</param>
    /// <param name="node">Announces the values.</param>
    /// <param name="onRefused">Called if the node's tags and metadata leave no room for the announcement.</param>
    /// <param name="stopped">Ends the publisher.</param>
    public AnnouncementPublisher(RegisterGossipKeys keys, INodeContext node, Action<MetadataLimitException> onRefused, CancellationToken stopped)
    {
        _keys = keys;
        _node = node;
        _onRefused = onRefused;
        _scheduler = Scheduler.For(node.TimeProvider);
        _run = _scheduler.Start(() => RunAsync(stopped));
    }

    /// <summary>Sets the values to announce. The height may be <see cref="NoHeight"/>.</summary>
    public void SetAnnouncement(PaxosAnnouncement announcement, long height)
    {
        if (height >= 0)
        {
            height -= height % _keys.HeightStep;
        }

        lock (_gate)
        {
            if (announcement == _announcement && height <= _height)
            {
                return;
            }

            _announcement = announcement;
            _height = Math.Max(height, _height);
            ScheduleNext();
        }
    }

    /// <summary>Deletes the announcement permanently.</summary>
    public void Withdraw()
    {
        lock (_gate)
        {
            if (!_isWithdrawn && !_run.IsCompleted)
            {
                _isWithdrawn = true;
                ScheduleNext();
            }
        }
    }

    private void ScheduleNext()
    {
        lock (_gate)
        {
            if (_due.CurrentCount == 0)
            {
                _due.Release();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _due.Dispose();
    }

    private async Task RunAsync(CancellationToken stopped)
    {
        PaxosAnnouncement? announcedAnnouncement = null;
        var announcedHeight = NoHeight;
        var isRefused = false;
        while (true)
        {
            await Strand.ResumeCall(_due.WaitAsync(CancellationToken.None), stopped).ConfigureAwait(false);
            PaxosAnnouncement? announcement;
            long height;
            lock (_gate)
            {
                announcement = _isWithdrawn ? null : _announcement;
                height = _height;
            }

            try
            {
                if (announcement != announcedAnnouncement)
                {
                    var value = announcement is null ? default(MetadataValue?) : announcement.Encode();
                    await _node.AnnounceAsync(_keys.Announcement, value, stopped).ConfigureAwait(false);
                    announcedAnnouncement = announcement;
                }

                if (height > announcedHeight)
                {
                    await _node.AnnounceAsync(_keys.Height, (ulong)height, stopped).ConfigureAwait(false);
                    announcedHeight = height;
                }

                isRefused = false;
            }
            catch (MetadataLimitException e)
            {
                // The user's metadata leaves no room. Without its announcement the node cannot take part in Paxos, so it keeps trying.
                if (!isRefused)
                {
                    _onRefused(e);
                }

                isRefused = true;
                ScheduleNext();
            }

            await _scheduler.DelayAsync(MinInterval, stopped).ConfigureAwait(false);
        }
    }
}
