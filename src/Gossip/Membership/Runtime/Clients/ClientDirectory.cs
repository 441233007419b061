using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>Lists the clients that are connected to this node. Each entry needs an open connection, so the limit of connections bounds the list.</summary>
/// <remarks>
/// This node sees a client when the client joins, polls its contact, or answers <see cref="CreateQuery"/>. Clients of all versions do all three. A client that
/// has not been seen recently is queried. It is removed only if a poll or the answer to a message is overdue too. Otherwise a paused client would miss messages
/// that can still reach it in time.
/// </remarks>
internal sealed class ClientDirectory(INodeContext node) : INodeService, IAsyncDisposable
{
    /// <summary>The silent periods after which a client is queried. They are counted, so that a pause of this node removes no client.</summary>
    private const int PeriodsUntilQuery = 2;

    private const int PeriodsUntilRemoval = 4;

    private const int PeriodsUntilUnresponsive = 4;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Entry> _entries = [];
    private readonly ObservableValue<ImmutableSortedDictionary<NodeId, ConnectedClient>> _feed = new(ImmutableSortedDictionary<NodeId, ConnectedClient>.Empty);
    private ITimer? _timer; // runs only while there are clients
    private bool _isClosed;

    /// <summary>The clients, by id.</summary>
    public ImmutableSortedDictionary<NodeId, ConnectedClient> Current => _feed.Current;

    /// <summary>Creates a ping for another generation of a node. The node answers with its own statement, which says whether it is a client.</summary>
    public static byte[] CreateQuery(in PacketHeader own, NodeInstance peer)
    {
        var ping = new ProbeMessage { Target = new NodeInstance(peer.Id, peer.Generation ^ 1) };
        var packet = WireEncoding.Encode(ping, static (ref writer, ping) =>
        {
            writer.Skip(PacketHeader.Size);
            ping.Write(ref writer, MessageKind.Ping);
        });
        (own with { Kind = PacketKind.Control }).Write(packet);
        return packet;
    }

    /// <summary>Gets the clients whose contact is this node, or all others. A client checks the connection to its contact with each poll.</summary>
    public ImmutableArray<NodeInstance> List(bool polling)
    {
        lock (_gate)
        {
            return [.. _entries.Values.Where(entry => entry.Polls == polling).Select(static entry => entry.Client.Instance)];
        }
    }

    /// <summary>Gets the clients that were seen in the last 15 to 20 s.</summary>
    public ImmutableArray<NodeInstance> ListResponsive()
    {
        lock (_gate)
        {
            return [.. _entries.Values.Where(static entry => entry.UnseenPeriods < PeriodsUntilUnresponsive).Select(static entry => entry.Client.Instance)];
        }
    }

    /// <summary>Returns each current client as added, and then the changes. A slow reader misses a client that came and went.</summary>
    public async IAsyncEnumerable<ClientChanged> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var before = ImmutableSortedDictionary<NodeId, ConnectedClient>.Empty;
        await foreach (var after in _feed.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            var removed = before.Values.Except(after.Values).Select(static client => new ClientChanged(ClusterChangeKind.Removed, client));
            var added = after.Values.Except(before.Values).Select(static client => new ClientChanged(ClusterChangeKind.Added, client));
            foreach (var change in removed.Concat(added))
            {
                yield return change;
            }

            before = after;
        }
    }

    /// <summary>Records that a client was seen. Does nothing if its connection has closed meanwhile.</summary>
    public void OnSeen(NodeInstance client, in NodeEndpoint address, bool polls)
    {
        lock (_gate)
        {
            if (_isClosed || node.Clients.Find(client.Id) != client)
            {
                return;
            }

            if (!_entries.TryGetValue(client.Id, out var entry) || entry.Client.Instance != client)
            {
                if (entry is not null)
                {
                    Remove(entry); // an earlier generation
                }

                entry = Add(new ConnectedClient(client, address.HasSocket ? address.ToIPEndPoint() : null, node.TimeProvider.GetUtcNow()));
            }

            entry.UnseenPeriods = 0;
            if (polls || entry.SilentPeriods >= PeriodsUntilQuery)
            {
                entry.Polls = polls;
                entry.SilentPeriods = polls ? 0 : null;
            }
        }
    }

    /// <summary>Queries a client that has not answered a message, and removes it if it stays silent.</summary>
    public void Check(NodeId client)
    {
        lock (_gate)
        {
            _entries.GetValueOrDefault(client)?.SilentPeriods ??= PeriodsUntilQuery - 1;
        }
    }

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent.Kind == LinkEventKind.Closed)
        {
            RemoveAll(entry => node.Clients.Find(entry.Client.Id) != entry.Client.Instance);
        }
    }

    /// <summary>Removes all clients and ends the watches, because the node has stopped.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            RemoveAll(static _ => true);
            _feed.Complete();
        }
    }

    public ValueTask DisposeAsync()
    {
        Close();
        return ValueTask.CompletedTask;
    }

    private void OnPeriod()
    {
        List<NodeInstance> silent = [];
        lock (_gate)
        {
            foreach (var entry in _entries.Values)
            {
                entry.SilentPeriods++;
                entry.UnseenPeriods++;
                if (entry.SilentPeriods >= PeriodsUntilQuery || entry.UnseenPeriods >= PeriodsUntilQuery)
                {
                    silent.Add(entry.Client.Instance);
                }
            }

            RemoveAll(static entry => entry.SilentPeriods >= PeriodsUntilRemoval);
        }

        silent.ForEach(client => node.Clients.TrySend(client, CreateQuery(node.Header(), client)));
    }

    private Entry Add(ConnectedClient client)
    {
        _timer ??= node.TimeProvider.CreateTimer(static directory => ((ClientDirectory)directory!).OnPeriod(), this, Period, Period);
        _feed.Publish(Current.Add(client.Id, client));
        node.Hooks.Publish(new ClientChanged(ClusterChangeKind.Added, client));
        var entry = new Entry(client);
        _entries[client.Id] = entry;
        return entry;
    }

    private void RemoveAll(Func<Entry, bool> condition)
    {
        lock (_gate)
        {
            _entries.Values.Where(condition).ToList().ForEach(Remove);
        }
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry.Client.Id);
        _feed.Publish(Current.Remove(entry.Client.Id));
        node.Hooks.Publish(new ClientChanged(ClusterChangeKind.Removed, entry.Client));
        if (_entries.Count == 0)
        {
            _timer?.Dispose();
            _timer = null;
        }
    }

    private sealed class Entry(ConnectedClient client)
    {
        public ConnectedClient Client => client;

        public bool Polls { get; set; }

        /// <summary>The periods for which a poll or an answer has been expected, or null if nothing is expected.</summary>
        public int? SilentPeriods { get; set; }

        /// <summary>The periods since the client was last seen, even if no poll or answer is expected.</summary>
        public int UnseenPeriods { get; set; }
    }
}
