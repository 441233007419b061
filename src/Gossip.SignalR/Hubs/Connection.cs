namespace Gossip.SignalR;

/// <summary>A client's connection to a hub, on any node. Guarded by the lock of <see cref="Backplane"/>.</summary>
internal sealed class Connection(string id, NodeInstance node, string protocol, string? user, LocalClient? client)
{
    /// <summary>Stands for this node, whose generation can change while its clients stay.</summary>
    public static NodeInstance Here => default;

    public string Id => id;

    public NodeInstance Node => node;

    public string Protocol => protocol;

    public string? User => user;

    /// <summary>Null if the connection is on another node.</summary>
    public LocalClient? Client => client;

    public HashSet<string> Groups { get; } = new(StringComparer.Ordinal);

    public bool IsClosed { get; set; }

    public bool Matches(string? wantedUser, string? group)
    {
        var matchesUser = wantedUser is null || wantedUser == user;
        if (IsClosed || !matchesUser)
        {
            return false;
        }

        return group is null || Groups.Contains(group);
    }

    public PresentConnection Describe(NodeId self) => new(id, user, client is null ? node.Id : self);
}
