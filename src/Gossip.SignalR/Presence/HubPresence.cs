using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR;

internal sealed class HubPresence<THub>(Backplane backplane) : IHubPresence<THub>
    where THub : Hub
{
    private readonly HubState _hub = backplane.Hub(typeof(THub));

    public IReadOnlyList<PresentConnection> List(string? user = null, string? group = null)
    {
        _ = backplane.StartNode(); // the host's own start reports a failure
        lock (backplane.Gate)
        {
            return [.. Find(user, group).Select(connection => connection.Describe(backplane.Self))];
        }
    }

    public async IAsyncEnumerable<PresenceChange> WatchAsync(
        string? user = null, string? group = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await backplane.StartNode().WaitAsync(cancellationToken).ConfigureAwait(false);

        // Only what the reader has heard of, and what differs from that, is kept. So a slow reader takes no more memory than there are connections.
        HashSet<Connection> told = [], differing = [];
        var signal = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        lock (backplane.Gate)
        {
            differing.UnionWith(Find(user, group));
            _hub.Watchers.Add(OnChanged);
        }

        try
        {
            do
            {
                foreach (var change in TakeChanges())
                {
                    yield return change;
                }
            }
            while (await signal.Reader.ReadAsync(cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            lock (backplane.Gate)
            {
                _hub.Watchers.Remove(OnChanged);
            }
        }

        void OnChanged(Connection connection)
        {
            if (connection.Matches(user, group) == told.Contains(connection))
            {
                differing.Remove(connection);
            }
            else if (differing.Add(connection))
            {
                signal.Writer.TryWrite(true);
            }
        }

        // Departures come first, because a connection whose node was cut off returns with the same id.
        List<PresenceChange> TakeChanges()
        {
            lock (backplane.Gate)
            {
                List<PresenceChange> changes =
                    [.. differing.Select(one => new PresenceChange(one.Describe(backplane.Self), !told.Contains(one))).OrderBy(static one => one.IsPresent)];
                told.SymmetricExceptWith(differing);
                differing.Clear();
                return changes;
            }
        }
    }

    private IEnumerable<Connection> Find(string? user, string? group) =>
        _hub.Directory.Find(user is not null ? FrameKind.ToUsers : group is not null ? FrameKind.ToGroups : FrameKind.ToAll, user ?? group ?? "")
            .SelectMany(static node => node)
            .Where(connection => connection.Matches(user, group));
}
