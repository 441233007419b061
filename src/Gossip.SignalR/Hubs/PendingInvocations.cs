using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.SignalR;

/// <summary>A call of a client's method that waits for its result.</summary>
/// <param name="Connection">The client.</param>
/// <param name="Type">The type of the result. <see cref="RawResult"/> if another node made the call.</param>
internal sealed record ClientInvocation(Connection Connection, Type Type)
{
    /// <summary>The client's answer: a <see cref="CompletionMessage"/>, or from another node a <see cref="SerializedMessage"/>.</summary>
    public TaskCompletionSource<object> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The node that made the call, unless it is this one.</summary>
    public NodeInstance? Caller { get; init; }
}

/// <summary>The open calls of one hub, by their id. Thread-safe.</summary>
internal sealed class PendingInvocations
{
    private readonly ConcurrentDictionary<string, ClientInvocation> _open = new(StringComparer.Ordinal);

    public ClientInvocation? Find(string id) => _open.GetValueOrDefault(id);

    public void Add(string id, ClientInvocation invocation) => _open[id] = invocation;

    public ClientInvocation? Take(string id) => _open.TryRemove(id, out var invocation) ? invocation : null;

    public void FailAll(Func<Connection, bool> isLost)
    {
        foreach (var (id, invocation) in _open)
        {
            if (isLost(invocation.Connection) && Take(id) is { Caller: null })
            {
                invocation.Answer.TrySetException(new IOException($"Connection '{invocation.Connection.Id}' disconnected."));
            }
        }
    }
}
