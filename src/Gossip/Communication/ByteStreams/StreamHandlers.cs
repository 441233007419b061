using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.ByteStreams;

/// <summary>Holds the handlers for incoming streams, and runs them. Thread-safe.</summary>
internal sealed class StreamHandlers(INodeContext host, MessagingService messages)
{
    private readonly ConcurrentDictionary<int, StreamHandler> _handlers = new();
    private readonly AsyncLocal<GossipStream?> _currentStream = new(); // the stream whose handler is running in the current async flow

    public IDisposable Add(int type, StreamHandler handler) => _handlers.TryAdd(type, handler)
        ? new Registration(this, messages.Queue, new(type, handler))
        : throw new MessageTypeException($"Stream type {type} already has a handler. Dispose the first registration, or use another type number.");

    public StreamHandler? Find(int type) => _handlers.GetValueOrDefault(type);

    /// <summary>Excludes the calling handler from the wait for open streams: a handler that stops the node would otherwise wait for itself.</summary>
    public void ExcludeCaller() => _currentStream.Value?.Slot.ReleaseEarly();

    /// <summary>Runs a handler, and then releases its stream. Never throws: an exception from the handler aborts the stream.</summary>
    public async Task RunAsync(GossipStream stream, StreamHandler handler)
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

            stream.Fail(StreamTermination.FromHandlerException(e));
        }

        await stream.DisposeAsync().ConfigureAwait(false);
        stream.Slot.Release();
        handler.End(stream.Slot);
    }

    /// <summary>Runs a handler through the inbound middleware, which sees the stream as a message without payload.</summary>
    private async Task HandleAsync(GossipStream stream, StreamHandler handler)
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

        // A filter that tries again gets the first outcome. A second run would take the rest of the bytes for all of them.
        Task? run = null;
        var filtered = FilteredHandler.Of<MessageContext>(handler.Function, (_, _, token) => new(run ??= RunOnceAsync(token)));
        await messages.Hosted.RunStreamAsync(messages.Pipeline, filtered, context, stream.Aborted).ConfigureAwait(false);

        async Task RunOnceAsync(CancellationToken token) => await handler.Function(stream, token).ConfigureAwait(false);
    }

    private sealed class Registration(StreamHandlers owner, HandlerQueue queue, KeyValuePair<int, StreamHandler> entry) : IDisposable, IAsyncDisposable
    {
        private readonly HandlerDisposal _disposal = new();

        private string Name => $"stream type {entry.Key}";

        public void Dispose() => _disposal.Run(() => queue.Wait(Close(), Name));

        public ValueTask DisposeAsync() => _disposal.RunAsync(() => queue.WaitAsync(Close(), Name), owner._currentStream.Value is not null);

        private Task Close() => owner._handlers.TryRemove(entry) ? entry.Value.Close(owner._currentStream.Value?.Slot) : Task.CompletedTask;
    }
}
