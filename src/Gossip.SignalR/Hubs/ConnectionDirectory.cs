namespace Gossip.SignalR;

/// <summary>The connections of one hub on all nodes, by id, user and group. Guarded by the lock of <see cref="Backplane"/>.</summary>
/// <param name="changed">Called for each connection that opens, closes, or changes its groups.</param>
internal sealed class ConnectionDirectory(Action<Connection> changed)
{
    private readonly Dictionary<string, Connection> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<(FrameKind Kind, string Name), RecipientSet> _recipients = [];

    public int Count => _byId.Count;

    public int LocalCount => Find(FrameKind.ToAll, "").Sum(static node => node[0].Client is null ? 0 : node.Length);

    public Connection? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Finds the recipients of a message, in one array for each node. The arrays never change.</summary>
    public Connection[][] Find(FrameKind kind, string name)
    {
        if (kind == FrameKind.ToConnections)
        {
            return Find(name) is { } connection ? [[connection]] : [];
        }

        return _recipients.GetValueOrDefault((kind, name))?.ByNode ?? [];
    }

    /// <summary>Applies a node's change of one of its own connections. Returns whether it has that connection.</summary>
    public bool Apply(NodeInstance node, Frame change, LocalClient? client)
    {
        var connection = Find(change.Id);
        if (change.Kind == FrameKind.Connect && connection is null)
        {
            connection = new Connection(change.Id, node, change.Names[0], change.Names.ElementAtOrDefault(1), client);
            _byId[change.Id] = connection;
            ForEachRecipientSet(connection, Add);
        }

        if (connection is null || connection.Node != node)
        {
            return false;
        }

        foreach (var group in change.Kind is FrameKind.Join or FrameKind.Leave ? change.Names : [])
        {
            if (change.Kind == FrameKind.Join && connection.Groups.Add(group))
            {
                Add((FrameKind.ToGroups, group), connection);
            }
            else if (change.Kind == FrameKind.Leave && connection.Groups.Remove(group))
            {
                Remove((FrameKind.ToGroups, group), connection);
            }
        }

        if (change.Kind == FrameKind.Disconnect)
        {
            _byId.Remove(connection.Id);
            ForEachRecipientSet(connection, Remove);
            connection.IsClosed = true;
        }

        changed(connection);
        return true;
    }

    public void RemoveAll(NodeInstance node)
    {
        foreach (var connection in Array.Find(Find(FrameKind.ToAll, ""), connections => connections[0].Node == node) ?? [])
        {
            Apply(node, new Frame(FrameKind.Disconnect, "", connection.Id, []), client: null);
        }
    }

    /// <summary>Gets the snapshot of this node's connections, as the changes that create them.</summary>
    public IEnumerable<Frame> DescribeLocal(string hub)
    {
        const int GroupsPerFrame = 256;
        foreach (var connection in _byId.Values.Where(static connection => connection.Client is not null))
        {
            yield return Connect(hub, connection.Id, connection.Protocol, connection.User);
            foreach (var groups in connection.Groups.Chunk(GroupsPerFrame))
            {
                yield return new Frame(FrameKind.Join, hub, connection.Id, groups);
            }
        }
    }

    public static Frame Connect(string hub, string id, string protocol, string? user) =>
        new(FrameKind.Connect, hub, id, user is null ? [protocol] : [protocol, user]);

    private static void ForEachRecipientSet(Connection connection, Action<(FrameKind, string), Connection> change)
    {
        change((FrameKind.ToAll, ""), connection);
        if (connection.User is { } user)
        {
            change((FrameKind.ToUsers, user), connection);
        }

        foreach (var group in connection.Groups)
        {
            change((FrameKind.ToGroups, group), connection);
        }
    }

    private void Add((FrameKind, string) name, Connection connection)
    {
        if (!_recipients.TryGetValue(name, out var recipients))
        {
            recipients = new RecipientSet();
            _recipients[name] = recipients;
        }

        recipients.Add(connection);
    }

    private void Remove((FrameKind, string) name, Connection connection)
    {
        var recipients = _recipients[name];
        if (recipients.Remove(connection) && recipients.IsEmpty)
        {
            _recipients.Remove(name);
        }
    }

    private sealed class RecipientSet
    {
        private readonly HashSet<Connection> _members = [];
        private Connection[][]? _byNode;

        public Connection[][] ByNode => _byNode ??= [.. _members.GroupBy(static member => member.Node).Select(static node => node.ToArray())];

        public bool IsEmpty => _members.Count == 0;

        public void Add(Connection connection)
        {
            _byNode = null;
            _members.Add(connection);
        }

        public bool Remove(Connection connection)
        {
            _byNode = null;
            return _members.Remove(connection);
        }
    }
}
