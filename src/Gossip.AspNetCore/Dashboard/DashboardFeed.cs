using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Gossip.AspNetCore;

/// <summary>Collects the state of the cluster once and shares it among all viewers, so that additional viewers add no load on the nodes.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class DashboardFeed(Func<GossipNode> getNode, DashboardReader reader)
{
    /// <summary>
    /// The base interval between two updates of the page. Each update sends one request for activity counters to every member that is not dead and
    /// has not left.
    /// </summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The time that each member adds to <see cref="Period"/>. With 200 members there is an update every 3 s.</summary>
    private static readonly TimeSpan PeriodPerMember = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _refreshLock = new(1, 1);
    private Snapshot _latest = new([], 0);

    /// <summary>Waits for a state that is newer than the viewer's last one, and returns it as a server-sent event.</summary>
    public async Task<byte[]> NextAsync(byte[]? lastEvent, CancellationToken cancellationToken)
    {
        while (true)
        {
            var latest = Volatile.Read(ref _latest);
            var remaining = TimeUntilRefresh(latest);
            if (remaining <= TimeSpan.Zero)
            {
                await RefreshAsync(cancellationToken).ConfigureAwait(false);
            }
            else if (ReferenceEquals(lastEvent, latest.Event))
            {
                await Task.Delay(remaining, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                return latest.Event;
            }
        }
    }

    private TimeSpan TimeUntilRefresh(Snapshot snapshot) =>
        snapshot.Event.Length == 0
            ? TimeSpan.Zero
            : Period + (PeriodPerMember * getNode().View.Members.Length) - TimeProvider.System.GetElapsedTime(snapshot.Timestamp);

    private async Task RefreshAsync(CancellationToken cancellationToken)
    {
        await _refreshLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (TimeUntilRefresh(_latest) <= TimeSpan.Zero)
            {
                var state = await reader.ReadAsync(getNode(), cancellationToken).ConfigureAwait(false);
                byte[] next = [.. "data: "u8, .. JsonSerializer.SerializeToUtf8Bytes(state, DashboardJson.Default.DashboardState), .. "\n\n"u8];
                Volatile.Write(ref _latest, new Snapshot(next, TimeProvider.System.GetTimestamp()));
            }
        }
        finally
        {
            _refreshLock.Release();
        }
    }

    /// <summary>An encoded server-sent event, and the timestamp of its creation.</summary>
    private sealed record Snapshot(byte[] Event, long Timestamp);
}
