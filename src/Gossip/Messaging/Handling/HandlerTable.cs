using System.Collections.Concurrent;

namespace Gossip.Messaging;

/// <summary>Handles one message or request. For a request, the result is the reply. For a message, the result is ignored.</summary>
internal delegate ValueTask<MessagePayload> MessageHandler(MessageContext context, CancellationToken cancellationToken);

/// <summary>Handles a message on the thread that reads from the network. The payload is valid until the end of the call.</summary>
internal delegate void InlineHandler(NodeInstance sender, PayloadKind kind, ReadOnlySpan<byte> payload);

/// <summary>The same for a request.</summary>
internal delegate MessagePayload InlineRequestHandler(NodeInstance sender, ReadOnlySpan<byte> payload);

/// <summary>
/// Passes a message that wraps another one, such as a publication, to <see cref="HandlerQueue"/>, which answers it. Runs on the thread that reads from the
/// network, so it never blocks and never throws on bad input.
/// </summary>
internal delegate void MessageRouter(in RoutedMessage message, in MessagePayload payload);

/// <summary>What the content of a wrapping message inherits from it.</summary>
internal readonly record struct RoutedMessage(
    NodeInstance Sender, ulong Id, DateTimeOffset Created, IReadOnlyDictionary<string, string> Headers, Arrival Arrival, object? BoxedSender = null);

/// <summary>
/// The registered handlers. Each message type can have one message handler and one request handler. Handlers can be added and removed at any time.
/// </summary>
internal sealed class HandlerTable(HandlerQueue queue)
{
    private readonly ConcurrentDictionary<int, HandlerEntry> _handlers = new(); // by type and verb

    /// <summary>The number of waiting messages for each application handler, by message type.</summary>
    public IEnumerable<(int Type, int Waiting)> Waiting => _handlers
        .Select(static pair => (Type: pair.Key >>> 1, pair.Value.Waiting))
        .Where(static handler => handler.Type >= MessageTypeNumber.FirstLibrary);

    public HandlerEntry? Find(int type, MessageVerb verb) => _handlers.TryGetValue(Key(type, verb), out var entry) ? entry : null;

    /// <summary>Adds a handler until the returned registration is disposed.</summary>
    /// <exception cref="MessageTypeException">The type already has a handler of this kind (message or request).</exception>
    public IDisposable Add(int type, MessageVerb verb, MessageHandler handler, HandlerOptions? options = null, InlineHandler? inline = null) =>
        Add(type, verb, new HandlerEntry(handler, HandlerOptions.Validate(options)) { Inline = inline });

    /// <inheritdoc cref="Add(int, MessageVerb, MessageHandler, HandlerOptions?, InlineHandler?)"/>
    public IDisposable Add(int type, MessageVerb verb, HandlerEntry entry) => _handlers.TryAdd(Key(type, verb), entry)
        ? new Registration(_handlers, queue, $"message type {MessageTypeNames.Describe(type)}", new(Key(type, verb), entry))
        : throw new MessageTypeException(
            $"Message type {MessageTypeNames.Describe(type)} already has a {(verb == MessageVerb.Request ? "request" : "message")} handler: "
            + "dispose the first registration, or use another type.");

    private static int Key(int type, MessageVerb verb) => (type << 1) | (verb == MessageVerb.Request ? 1 : 0);

    private sealed class Registration(ConcurrentDictionary<int, HandlerEntry> table, HandlerQueue queue, string name, KeyValuePair<int, HandlerEntry> entry)
        : IDisposable, IAsyncDisposable
    {
        public void Dispose() => queue.Wait(Close(), name);

        public async ValueTask DisposeAsync() => await queue.WaitAsync(Close(), name).ConfigureAwait(false);

        // Removes the entry only if it is still this handler, so that disposing twice cannot remove a handler that was added later.
        private Task Close() => table.TryRemove(entry) ? queue.Close(entry.Value) : Task.CompletedTask;
    }
}
