using System.Collections.Concurrent;

namespace Gossip.Messaging;

/// <summary>Handles one message or request. For a request, the result is the reply. For a message, the result is ignored.</summary>
internal delegate ValueTask<MessagePayload> MessageHandler(MessageContext context, CancellationToken cancellationToken);

/// <summary>Handles a message on the thread that reads from the network. The payload is valid until the end of the call.</summary>
internal delegate void InlineHandler(NodeInstance sender, PayloadKind kind, ReadOnlySpan<byte> payload);

/// <summary>Like <see cref="InlineHandler"/>, but for a request.</summary>
internal delegate MessagePayload InlineRequestHandler(NodeInstance sender, ReadOnlySpan<byte> payload);

/// <summary>
/// Passes a message that wraps another one, such as a publication, to <see cref="HandlerQueue"/>, which answers it. Runs on the thread that reads from the
/// network, so it never blocks and never throws on bad input.
/// </summary>
internal delegate void MessageRouter(in RoutedMessage message, in MessagePayload payload, MessageBatch? batch);

/// <summary>What the content of a wrapping message inherits from it.</summary>
internal readonly record struct RoutedMessage(
    NodeInstance Sender, ulong Id, DateTimeOffset Created, IReadOnlyDictionary<string, string> Headers, Arrival Arrival);

/// <summary>The registered handlers. Each message type can have message handlers and one request handler. They can be added and removed at any time.</summary>
internal sealed class HandlerTable(HandlerQueue queue, MessageTypeRegistry types)
{
    private readonly ConcurrentDictionary<int, HandlerEntry[]> _handlers = new(); // by type and verb
    private readonly Lock _gate = new(); // for changes

    /// <summary>The number of waiting messages for the application's handlers, by message type.</summary>
    public IEnumerable<(int Type, int Waiting)> Waiting => _handlers
        .Select(static pair => (Type: pair.Key >>> 1, pair.Value.Sum(static handler => handler.Load.Places)))
        .Where(static handler => handler.Type >= MessageTypeNumber.FirstLibrary);

    public HandlerEntry[] Find(int type, MessageVerb verb) => _handlers.TryGetValue(Key(type, verb), out var entries) ? entries : [];

    /// <summary>
    /// Finds the handlers of a value's own type, and without those the handlers of its bases. A request gets only the most specific one. The type that the
    /// sender has declared decides only if the value is not of that type, as with a number of its choice.
    /// </summary>
    public HandlerEntry[] Find(int declared, MessageVerb verb, in MessagePayload payload)
    {
        var found = Find(declared, verb);
        if (payload.Bundle is not { } bundle || declared < MessageTypeNumber.FirstUser)
        {
            return found;
        }

        var own = NumberOf(TypeCheckingCodec.NameIn(bundle.Names.Span));
        if (found is not [] && (own == declared || !bundle.EachName().Any(name => NumberOf(name) == declared)))
        {
            return found;
        }

        if (own >= MessageTypeNumber.FirstUser && Find(own, verb) is [_, ..] ofOwnType)
        {
            return ofOwnType;
        }

        var bases = bundle.EachName().Select(NumberOf).Where(static type => type >= MessageTypeNumber.FirstUser).Distinct();
        return [.. bases.SelectMany(type => Find(type, verb)).Take(verb == MessageVerb.Request ? 1 : int.MaxValue)];
    }

    /// <summary>Adds a handler until the returned registration is disposed.</summary>
    /// <exception cref="MessageTypeException">The type already has a handler of this kind (message or request), and they cannot share it.</exception>
    public IDisposable Add(int type, MessageVerb verb, MessageHandler handler, HandlerOptions? options = null, InlineHandler? inline = null) =>
        Add(type, verb, new HandlerEntry(handler, HandlerOptions.Validate(options)) { Inline = inline });

    /// <inheritdoc cref="Add(int, MessageVerb, MessageHandler, HandlerOptions?, InlineHandler?)"/>
    public IDisposable Add(int type, MessageVerb verb, HandlerEntry entry)
    {
        entry.Type = type;
        lock (_gate)
        {
            HandlerEntry[] all = [.. Find(type, verb), entry];
            _handlers[Key(type, verb)] = all.Length == 1 || Array.TrueForAll(all, static handler => handler.Name is not null)
                ? all
                : throw new MessageTypeException(
                    $"Message type {MessageTypeNames.Describe(type)} already has a {(verb == MessageVerb.Request ? "request" : "message")} handler: "
                    + "dispose the first registration, or use another type. Only Handle<T> and AddGossipHandler can share a type.");
        }

        return new Registration(queue, $"message type {MessageTypeNames.Describe(type)}", () => Remove(entry, verb) ? queue.Close(entry) : Task.CompletedTask);
    }

    private static int Key(int type, MessageVerb verb) => (type << 1) | (verb == MessageVerb.Request ? 1 : 0);

    private int NumberOf(int name) => types.FindByName(name)?.Number ?? 0;

    private bool Remove(HandlerEntry entry, MessageVerb verb)
    {
        lock (_gate)
        {
            var key = Key(entry.Type, verb);
            var all = Find(entry.Type, verb);
            var others = Array.FindAll(all, handler => handler != entry);
            return others.Length < all.Length && (others.Length == 0 ? _handlers.TryRemove(key, out _) : _handlers.TryUpdate(key, others, all));
        }
    }

    private sealed class Registration(HandlerQueue queue, string name, Func<Task> close) : IDisposable, IAsyncDisposable
    {
        private readonly HandlerDisposal _disposal = new();

        public void Dispose() => _disposal.Run(() => queue.Wait(close(), name));

        public ValueTask DisposeAsync() => _disposal.RunAsync(() => queue.WaitAsync(close(), name));
    }
}
