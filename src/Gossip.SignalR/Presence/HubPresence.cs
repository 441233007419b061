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

        // Changes are not queued, but kept as the difference from the reported connections. That bounds the memory of a slow reader.
        HashSet<Connection> reported = [], differing = [];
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
            if (connection.Matches(user, group) == reported.Contains(connection))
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
                var changes = differing.Select(one => new PresenceChange(one.Describe(backplane.Self), !reported.Contains(one)))
                    .OrderBy(static one => one.IsPresent)
                    .ToList();
                reported.SymmetricExceptWith(differing);
                differing.Clear();
                return changes;
            }
        }
    }

    private IEnumerable<Connection> Find(string? user, string? group)
    {
        var byNode = (user, group) switch
        {
            (not null, _) => _hub.Directory.Find(FrameKind.ToUsers, user),
            (_, not null) => _hub.Directory.Find(FrameKind.ToGroups, group),
            _ => _hub.Directory.Find(FrameKind.ToAll, ""),
        };
        return byNode.SelectMany(static node => node).Where(connection => connection.Matches(user, group));
    }
}
