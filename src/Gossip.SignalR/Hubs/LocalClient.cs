using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR;

/// <summary>Writes to a connection of this node. Writes keep their order, also when they are not awaited.</summary>
internal sealed class LocalClient(HubConnectionContext context, TimeProvider time)
{
    /// <summary>A client that is far behind is disconnected if its next message takes longer.</summary>
    public static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How much of the other nodes' messages may wait for each client. Further messages use the node's <see cref="SlowClientBudget"/>.</summary>
    private const int MaxWaitingBytes = 1 << 20;

    private readonly Lock _gate = new();
    private Task _lastLateWrite = Task.CompletedTask;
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
        if (!isFarBehind)
        {
            return Task.CompletedTask;
        }

        lock (_gate)
        {
            _lastLateWrite = AbortIfStalledAsync(_lastLateWrite, finishing);
            return _lastLateWrite;
        }
    }

    private async Task AbortIfStalledAsync(Task earlier, Task finishing)
    {
        await earlier.ConfigureAwait(false);
        await finishing.WaitAsync(WriteTimeout, time, context.ConnectionAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
