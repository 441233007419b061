using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.SignalR;

/// <summary>What this node knows of one hub, whether or not it serves that hub. It delivers the other nodes' messages to this node's clients.</summary>
internal sealed class HubState
{
    private readonly Backplane _backplane;

    public HubState(string name, Backplane backplane)
    {
        Name = name;
        _backplane = backplane;
        Directory = new ConnectionDirectory(OnChanged);
    }

    /// <summary>The callbacks for each change of a connection. Guarded by the backplane's lock, and called under it.</summary>
    public List<Action<Connection>> Watchers { get; } = [];

    public string Name { get; }

    public ConnectionDirectory Directory { get; }

    /// <summary>The protocols that clients of this hub have used, on any node.</summary>
    public IReadOnlyList<string> Protocols { get; private set; } = [];

    public PendingInvocations Invocations { get; } = new();

    /// <inheritdoc cref="ConnectionDirectory.Find(FrameKind, string)"/>
    public Connection[][] Find(FrameKind kind, string name)
    {
        lock (_backplane.Gate)
        {
            return Directory.Find(kind, name);
        }
    }

    public Connection? Find(string id) => Find(FrameKind.ToConnections, id) is [[var connection]] ? connection : null;

    /// <summary>Registers a call, unless its connection has just closed.</summary>
    public bool TryOpen(string id, ClientInvocation invocation)
    {
        lock (_backplane.Gate)
        {
            if (!invocation.Connection.IsClosed)
            {
                Invocations.Add(id, invocation);
            }

            return !invocation.Connection.IsClosed;
        }
    }

    public Task DeliverAsync(NodeInstance from, Frame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Result when frame.Message is [var result] && Invocations.Find(frame.Names[0])?.Connection.Node == from:
                Invocations.Take(frame.Names[0])?.Answer.TrySetResult(result);
                return Task.CompletedTask;
            case FrameKind.Invoke when Find(frame.Id) is { Client: not null } connection
                && TryOpen(frame.Names[0], new ClientInvocation(connection, typeof(RawResult)) { Caller = from }):
                return ForwardAsync(frame with { Kind = FrameKind.ToConnections, Names = [frame.Id] });
            case FrameKind.Result or FrameKind.Invoke:
                return Task.CompletedTask; // the caller has stopped waiting, or will learn that the connection has closed
            default:
                return ForwardAsync(frame);
        }
    }

    private Task ForwardAsync(Frame frame)
    {
        var message = new SerializedHubMessage(frame.Message);
        var excluded = frame.Excluded.ToHashSet(StringComparer.Ordinal);
        var sizes = frame.Message.DistinctBy(static one => one.ProtocolName, StringComparer.Ordinal)
            .ToDictionary(static one => one.ProtocolName, static one => one.Serialized.Length, StringComparer.Ordinal);
        List<SlowClientWrite> late = [];
        foreach (var name in frame.Names)
        {
            foreach (var connection in Array.Find(Find(frame.Kind, name), static node => node[0].Client is not null) ?? [])
            {
                // The sender lacks the protocol of a client only if it sent before that client had connected.
                if (excluded.Contains(connection.Id) || !sizes.TryGetValue(connection.Protocol, out var size))
                {
                    continue;
                }

                var write = connection.Client!.ForwardAsync(message, size);
                if (!write.IsCompleted)
                {
                    late.Add(new SlowClientWrite(connection.Client, write));
                }
            }
        }

        return late.Count == 0 ? Task.CompletedTask : _backplane.SlowClientBudget.AddAsync(sizes.Values.Sum(), late);
    }

    private void OnChanged(Connection connection)
    {
        if (!Protocols.Contains(connection.Protocol, StringComparer.Ordinal))
        {
            Protocols = [.. Protocols, connection.Protocol];
        }

        if (connection.IsClosed)
        {
            Invocations.FailAll(other => other == connection);
        }

        Watchers.ForEach(watcher => watcher(connection));
    }
}
