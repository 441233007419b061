using Microsoft.AspNetCore.SignalR;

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

    public bool Matches(string? wantedUser, string? group) =>
        !IsClosed && (wantedUser is null || wantedUser == user) && (group is null || Groups.Contains(group));

    public PresentConnection Describe(NodeId self) => new(id, user, client is null ? node.Id : self);
}

/// <summary>Writes to a connection of this node. Writes keep their order, also when they are not awaited.</summary>
internal sealed class LocalClient(HubConnectionContext context)
{
    /// <summary>How much of the other nodes' messages may wait for a slow client, before it holds up the messages for other clients.</summary>
    private const int MaxWaitingBytes = 1 << 20;

    /// <summary>A client that holds them up for longer is disconnected.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(2);

    private long _waiting;

    public HubConnectionContext Context => context;

    /// <summary>Completes at once, unless the client is far behind. SignalR closes the connection when a write fails.</summary>
    public Task ForwardAsync(SerializedHubMessage message, int size)
    {
        var writing = context.WriteAsync(message);
        if (writing.IsCompletedSuccessfully)
        {
            return Task.CompletedTask;
        }

        var isFarBehind = Interlocked.Add(ref _waiting, size) > MaxWaitingBytes;
        var finishing = FinishAsync(writing.AsTask(), size);
        return isFarBehind ? HoldAsync(finishing) : Task.CompletedTask;
    }

    private async Task HoldAsync(Task finishing)
    {
        await finishing.WaitAsync(LongestHold, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!finishing.IsCompleted)
        {
            context.Abort();
        }
    }

    private async Task FinishAsync(Task writing, int size)
    {
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Add(ref _waiting, -size);
    }
}
