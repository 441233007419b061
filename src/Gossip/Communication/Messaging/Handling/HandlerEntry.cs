using System.Runtime.InteropServices;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// A handler or subscription, and its waiting messages. A message first passes the handler's gates (<see cref="HandlerGate"/>), and then waits for a slot
/// (<see cref="HandlerSlot"/>) to run in. The lock of <see cref="HandlerDispatcher"/> guards all mutable state.
/// </summary>
internal class HandlerEntry(MessageHandler run, HandlerOptions options)
{
    private readonly HandlerGate? _concurrencyGate = options.MaxConcurrency is { } limit ? new HandlerGate(limit) : null;
    private readonly Dictionary<object, HandlerGate> _gatesByKey = [];
    private (object? Key, HandlerGate? Gate) _latest; // the messages of a packet share their key
    private HandlerGate? _spare; // otherwise each burst would grow a new queue
    private int _inlineCalls;
    private bool _hasWarned;

    public MessageHandler Run { get; protected init; } = run;

    /// <summary>The name of a handler of a .NET type, for errors. Only such handlers can share their type. Null for all others.</summary>
    public string? Name { get; init; }

    /// <summary>The type number under which the handler is registered. 0 for a subscription.</summary>
    public int Type { get; set; }

    /// <summary>Takes the messages instead of <see cref="Run"/>, and queues them for other handlers. Null for most handlers.</summary>
    public MessageRouter? Router { get; init; }

    /// <summary>Whether the ordering applies only to the start of calls: the next message may begin as soon as the handler awaits something.</summary>
    public bool OrdersOnlyStart { get; init; }

    /// <summary>Whether the handler only passes its messages on to clients, so that it does not count in their <see cref="Arrival.Hops"/>.</summary>
    public bool OnlyForwards { get; init; }

    /// <summary>Whether the handler was disposed, so that it gets no more messages.</summary>
    public bool IsClosed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Whether the inline form of the handler is running.</summary>
    public bool RunsInline => Volatile.Read(ref _inlineCalls) > 0;

    /// <summary>The form of the handler that runs on the thread that reads from the network. Null unless this is an inline handler.</summary>
    public InlineHandler? Inline { get; init; }

    /// <inheritdoc cref="Inline"/>
    public InlineRequestHandler? InlineRequest { get; init; }

    public bool HasInlineForm => Inline is not null || InlineRequest is not null;

    /// <summary>Whether the handler has gates. Gates enforce its concurrency limit and its ordering. Most handlers have none.</summary>
    public bool HasGates { get; } = options.MaxConcurrency is not null || options.Ordering != MessageOrdering.None;

    public MessageOrdering Ordering => options.Ordering;

    /// <summary>Whether all gates are unused: no message is inside a gate or waiting at one.</summary>
    public bool IsIdle => _gatesByKey.Count == 0 && _concurrencyGate is not { IsIdle: false };

    /// <summary>The messages that have passed all gates and are waiting for a slot.</summary>
    public ReadyMessages Ready { get; } = new();

    /// <summary>Null unless the node <see cref="FlowLimits.UsesMargins"/>.</summary>
    public DeadlineMargin? Margin { get; set; }

    /// <summary>
    /// Whether the handler <see cref="OnlyForwards"/>, to a client that lets messages wait. The client's handlers then set the limits. One more here would
    /// let a slow handler of the client hold up its other ones.
    /// </summary>
    public bool IsLimitedByClient { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public HandlerLoad Load { get; } = new();

    /// <summary>The number of all waiting and running messages. Unlike <see cref="Load"/>, it can be read without the dispatcher's lock.</summary>
    public int Unfinished { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>
    /// Whether to warn of this handler's concurrency. True only once, and never for a handler that has its own limit or only forwards. Thread-safe.
    /// </summary>
    public bool TakeConcurrencyWarning() => _concurrencyGate is null && !OnlyForwards && !Interlocked.Exchange(ref _hasWarned, true);

    public virtual void LogFailure(ILogger logger, MessageContext context, Exception error) =>
        logger.HandlerFailed(MessageTypeNames.Describe(context.Type), context.Verb, context.Id, context.Sender, error);

    /// <summary>Counts an inline call until <see cref="EndInline"/>. Returns false if the handler is closed, in which case the call must not begin.</summary>
    public bool BeginInline()
    {
        Interlocked.Increment(ref _inlineCalls); // a full fence: either this thread sees IsClosed, or the closing thread sees the call
        return !IsClosed;
    }

    public void EndInline() => Interlocked.Decrement(ref _inlineCalls);

    /// <summary>
    /// Gets the ordering key of a message. <paramref name="boxedSender"/> is optional: an already boxed copy of the sender, which saves an allocation.
    /// </summary>
    public object? KeyOf(MessageContext context, object? boxedSender) => options.Ordering.KeyOf(context, boxedSender);

    /// <summary>
    /// Passes a message through the gate of its ordering key, and then through the handler's own gate. Returns false when it must wait at a gate.
    /// </summary>
    public bool TryEnterGates(in InboundMessage message)
    {
        if (message.Key is { } key)
        {
            if (!ReferenceEquals(_latest.Key, key))
            {
                _latest = (key, CollectionsMarshal.GetValueRefOrAddDefault(_gatesByKey, key, out _) ??= _spare ?? new HandlerGate(limit: 1));
                _spare = _spare == _latest.Gate ? null : _spare;
            }

            if (!_latest.Gate!.TryEnter(message))
            {
                return false;
            }
        }

        return _concurrencyGate?.TryEnter(message) != false;
    }

    /// <summary>
    /// Releases the gates of a handled message, so that waiting messages can proceed. Messages that thereby pass their last gate are added to
    /// <paramref name="passed"/>.
    /// </summary>
    public void LeaveGates(in InboundMessage message, Queue<InboundMessage> passed)
    {
        if (_concurrencyGate is not null && _concurrencyGate.Leave(out var next))
        {
            passed.Enqueue(next);
        }

        if (LeaveKeyGate(message, out next))
        {
            passed.Enqueue(next);
        }
    }

    /// <summary>Moves the messages at the gates that would be refused at their turn to a list.</summary>
    public void TakeLateAtGates(Instant now, List<InboundMessage> late)
    {
        foreach (var gate in _gatesByKey.Values)
        {
            gate.TakeLate(now, late);
        }

        List<InboundMessage> pastKeyGates = [];
        _concurrencyGate?.TakeLate(now, pastKeyGates);
        foreach (var message in pastKeyGates)
        {
            late.Add(message);
            _ = LeaveKeyGate(message, out _); // the next one cannot pass the handler's own gate either
        }
    }

    /// <summary>Releases the gate of a message's key. Returns true if that lets another message pass all gates.</summary>
    private bool LeaveKeyGate(in InboundMessage message, out InboundMessage next)
    {
        next = default;
        if (message.Key is not { } key || !_gatesByKey.TryGetValue(key, out var gate))
        {
            return false;
        }

        if (gate.Leave(out next))
        {
            return _concurrencyGate?.TryEnter(next) != false;
        }

        if (gate.IsIdle)
        {
            _gatesByKey.Remove(key);
            _latest = default;
            _spare = gate.IsSmall ? gate : null;
        }

        return false;
    }

    /// <summary>
    /// Gets the gate of a message's ordering key, if that is the only gate to pass. Returns null if the message has no key, or the handler has its own
    /// concurrency limit.
    /// </summary>
    public HandlerGate? GetSoleGate(in InboundMessage message) =>
        _concurrencyGate is null && !OrdersOnlyStart && message.Key is { } key ? _gatesByKey.GetValueOrDefault(key) : null;

    /// <summary>Removes and returns the messages that wait at a gate.</summary>
    public IEnumerable<InboundMessage> TakeWaitingAtGates() =>
        [.. _gatesByKey.Values.SelectMany(static gate => gate.Clear()), .. _concurrencyGate?.Clear() ?? []];
}
