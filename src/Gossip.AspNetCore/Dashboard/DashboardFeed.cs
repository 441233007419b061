using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Gossip.AspNetCore;

/// <summary>Collects the state of the cluster once and shares it among all viewers, so that additional viewers add no load on the nodes.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class DashboardFeed(Func<GossipNode> getNode, GossipDashboardOptions options)
{
    /// <summary>
    /// The base interval between two updates of the page. Each update sends one request for activity counters to every member that is not dead and
    /// has not left.
    /// </summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The time that each member adds to <see cref="Period"/>. With 200 members there is an update every 3 s.</summary>
    private static readonly TimeSpan PeriodPerMember = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The maximum number of suspected or dead members for which an update fetches an explanation. Further explanations would add little, because so many
    /// simultaneous failures usually have one cause.
    /// </summary>
    private const int MaxExplained = 32;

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
                var state = await ReadAsync(getNode(), TimeProvider.System.GetUtcNow(), cancellationToken).ConfigureAwait(false);
                byte[] next = [.. "data: "u8, .. JsonSerializer.SerializeToUtf8Bytes(state, DashboardJson.Default.DashboardState), .. "\n\n"u8];
                Volatile.Write(ref _latest, new Snapshot(next, TimeProvider.System.GetTimestamp()));
            }
        }
        finally
        {
            _refreshLock.Release();
        }
    }

    private async Task<DashboardState> ReadAsync(GossipNode source, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (source.State != GossipNodeState.Running)
        {
            return new DashboardState(now.ToUnixTimeMilliseconds(), source.State.ToString(), options.AllowChanges, [], null, []);
        }

        try
        {
            var view = source.View;
            var activities = await Task.WhenAll(
                view.Members.Select(member =>
                    member.IsPresent ? source.GetActivityAsync(member.Id, cancellationToken) : Task.FromResult<NodeActivity?>(null))).ConfigureAwait(false);
            var reasons = new Dictionary<NodeId, string[]>();
            foreach (var member in view.Members.Where(static member => member.State is MemberState.Suspect or MemberState.Dead).Take(MaxExplained))
            {
                reasons[member.Id] = await ExplainAsync(source, member.Id, cancellationToken).ConfigureAwait(false);
            }

            var table = await ReadTableAsync(source, cancellationToken).ConfigureAwait(false);
            var locks = table is { HasQuorum: true } ? await ListLocksAsync(source, cancellationToken).ConfigureAwait(false) : [];
            return new DashboardState(
                now.ToUnixTimeMilliseconds(),
                source.State.ToString(),
                options.AllowChanges,
                [.. view.Members.Zip(activities, (member, activity) => DashboardMember.Of(member, activity, reasons.GetValueOrDefault(member.Id) ?? []))],
                table,
                locks);
        }
        catch (GossipException)
        {
            // The node is shutting down.
            return new DashboardState(now.ToUnixTimeMilliseconds(), source.State.ToString(), options.AllowChanges, [], null, []);
        }
    }

    /// <summary>
    /// Gets the evidence for a member's state, one line per item. The first line of the explanation is dropped, because it only describes the member.
    /// </summary>
    private static async Task<string[]> ExplainAsync(GossipNode source, NodeId id, CancellationToken cancellationToken) =>
        (await source.ExplainAsync(id, cancellationToken)
            .ConfigureAwait(false))?.ToString().Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)[1..] ?? [];

    private static async Task<DashboardTable?> ReadTableAsync(GossipNode source, CancellationToken cancellationToken)
    {
        try
        {
            return DashboardTable.Of(await source.GetTableStatusAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (InvalidOperationException)
        {
            return null; // the node has no table
        }
    }

    private static async Task<ImmutableArray<DashboardLock>> ListLocksAsync(GossipNode source, CancellationToken cancellationToken)
    {
        try
        {
            return [.. (await source.Locks.ListAsync(cancellationToken: cancellationToken).ConfigureAwait(false)).Select(static held =>
                new DashboardLock(held.Name, DashboardJson.FormatId(held.Node.Id), held.Node.Id.DisplayName, held.Address, held.Token, held.IsShared))];
        }
        catch (CoordinationUnavailableException)
        {
            return []; // the dashboard's table panel already shows that there is no majority
        }
    }

    /// <summary>An encoded server-sent event, and the timestamp of its creation.</summary>
    private sealed record Snapshot(byte[] Event, long Timestamp);
}
