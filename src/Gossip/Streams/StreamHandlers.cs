using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Streams;

/// <summary>Holds the handlers for incoming streams, and runs them. Thread-safe.</summary>
internal sealed class StreamHandlers(INodeContext host, MessagingService messages)
{
    private readonly ConcurrentDictionary<int, Func<GossipStream, CancellationToken, Task>> _handlers = new();
    private readonly AsyncLocal<GossipStream?> _currentStream = new(); // the stream whose handler is running in the current async flow

    public IDisposable Add(int type, Func<GossipStream, CancellationToken, Task> handler) => _handlers.TryAdd(type, handler)
        ? new Registration(this, new(type, handler))
        : throw new MessageTypeException($"Stream type {type} already has a handler. Dispose the first registration, or use another type number.");

    public Func<GossipStream, CancellationToken, Task>? Find(int type) => _handlers.GetValueOrDefault(type);

    /// <summary>Excludes the calling handler from the wait for open streams: a handler that stops the node would otherwise wait for itself.</summary>
    public void ExcludeCaller() => _currentStream.Value?.Slot.ReleaseEarly();

    /// <summary>Runs a handler, and then releases its stream. Never throws: an exception from the handler aborts the stream.</summary>
    public async Task RunAsync(GossipStream stream, Func<GossipStream, CancellationToken, Task> handler)
    {
        _currentStream.Value = stream;
        try
        {
            await HandleAsync(stream, handler).ConfigureAwait(false);
            await stream.Output.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!stream.HasFailed) // otherwise the exception is most likely a consequence of the abort
            {
                host.Logger.StreamHandlerFailed(stream.Type, stream.Peer, e);
            }

            stream.Fail(StreamEnd.FromHandlerException(e));
        }

        await stream.DisposeAsync().ConfigureAwait(false);
        stream.Slot.Release();
    }

    /// <summary>Runs a handler through the inbound middleware, which sees the stream as a message without payload.</summary>
    private async Task HandleAsync(GossipStream stream, Func<GossipStream, CancellationToken, Task> handler)
    {
        var context = new MessageContext(messages.Types)
        {
            Sender = stream.Peer,
            Type = stream.Type,
            Verb = MessageVerb.Stream,
            Id = stream.Key.Number,
            Created = host.TimeProvider.GetUtcNow(),
            Delivery = Delivery.Reliable,
            Headers = stream.Headers,
            Payload = MessagePayload.Empty,
        };
        await messages.Pipeline.RunAsync(RunAsync, context, stream.Aborted).ConfigureAwait(false);

        async ValueTask<MessagePayload> RunAsync(MessageContext context, CancellationToken token)
        {
            await handler(stream, token).ConfigureAwait(false);
            return default;
        }
    }

    private sealed class Registration(StreamHandlers owner, KeyValuePair<int, Func<GossipStream, CancellationToken, Task>> entry) : IDisposable
    {
        // Removes the pair instead of the key, so that a second Dispose does not remove a later registration.
        public void Dispose() => owner._handlers.TryRemove(entry);
    }
}
