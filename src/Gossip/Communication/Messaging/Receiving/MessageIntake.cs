using System.Diagnostics.CodeAnalysis;
using System.Text;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Queues received messages for their handlers, or refuses them. Callers have already removed duplicates. This class runs on the threads that read from the
/// network, so it never blocks and never throws on bad input.
/// </summary>
internal sealed class MessageIntake(
    INodeContext host,
    MessageTypeRegistry types,
    HandlerTable handlers,
    HandlerQueue queue,
    HandlerDispatcher dispatcher,
    HandlerDispatcher libraryDispatcher,
    HandlerInvocation invocation,
    PartStore parts,
    PayloadFormats formats,
    MessagingCounters counters)
{
    /// <summary>Stands for the handlers of a bundle until it is read, because only its content names the related types.</summary>
    private readonly HandlerEntry _undecided = new(static (_, _) => default, new HandlerOptions());

    private volatile bool _stopping;

    /// <summary>Refuses new messages from now on. Answers to this node's own messages are still accepted.</summary>
    public void BeginStop() => _stopping = true;

    /// <summary>Whether the handler queue is so full that a burst would overflow it.</summary>
    public bool HasBacklog => dispatcher.HasBacklog;

    /// <inheritdoc cref="HandlerDispatcher.RunBehindHandlers"/>
    public void RunBehindHandlers(IOrderedWorkItem work) => dispatcher.RunBehindHandlers(work);

    /// <summary>Whether new messages are refused, because the node stops.</summary>
    public bool IsStopping => _stopping;

    /// <summary>
    /// Gets the inline handler of a message. An inline handler runs on the receiving thread, without being queued. Returns null when the message must be
    /// queued with <see cref="Accept"/>, for example because earlier messages for its handler are still queued.
    /// </summary>
    public HandlerEntry? FindInline(in Envelope envelope, MessageBatch? batch)
    {
        var found = handlers.Find(envelope.Type, envelope.Mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message);
        if (found is not [{ HasInlineForm: true } handler] || IsOfDerivedType(envelope) || !envelope.Election.IsEmpty)
        {
            return null;
        }

        batch?.HandOver(); // it may hold an earlier message for the same handler
        var isReadable = envelope is { Compression: PayloadCompression.None, Parts.IsEmpty: true } && types.IsKnownCodec(envelope.Codec);
        var keepsOrder = handler.Unfinished == 0 || handler.InlineRequest is not null; // requests have no order
        return isReadable && keepsOrder && invocation.MayRunInline(envelope.Type) ? handler : null;
    }

    /// <summary>Runs the inline handler of a message on this thread, even while the node stops. Returns false if there is none.</summary>
    private bool TryRunInline(in MessageOrigin origin, in Envelope envelope, MessageBatch? batch)
    {
        if (FindInline(envelope, batch) is not { } handler)
        {
            return false;
        }

        try
        {
            var isOpen = handler.BeginInline();
            if (isOpen)
            {
                invocation.RunInline(handler, origin, envelope);
            }

            return isOpen;
        }
        finally
        {
            handler.EndInline();
        }
    }

    /// <summary>Refuses a message instead of queueing it.</summary>
    public void Refuse(in MessageOrigin origin, in Envelope envelope, string reason) => Reject(origin, envelope, Answer.Refused(reason));

    /// <inheritdoc cref="MessageBatch.Begin"/>
    public MessageBatch BeginBatch(object boxedSender) => MessageBatch.Begin(queue, boxedSender);

    /// <summary>Gives a message to its handler. One that is refused or has no handler gets its answer.</summary>
    /// <param name="origin">The sender, and the return path for the answer.</param>
    /// <param name="envelope">The message.</param>
    /// <param name="batch">The other messages of the same packet, or null.</param>
    /// <param name="mayRunInline">Whether an inline handler may run on this thread. If so, pass the messages of a sender one at a time.</param>
    public void Accept(in MessageOrigin origin, in Envelope envelope, MessageBatch? batch = null, bool mayRunInline = false)
    {
        var verb = envelope.Mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message;
        var found = handlers.Find(envelope.Type, verb);
        if (mayRunInline && found is [{ HasInlineForm: true }] && TryRunInline(origin, envelope, batch))
        {
            return;
        }

        var reason = _stopping && !origin.IsAdmitted ? Refusal.Stopping : formats.FindRefusal(envelope.Codec, envelope.Compression);
        if (reason is not null)
        {
            Refuse(origin, envelope, reason);
            return;
        }

        // A bundle names related types, which may have handlers. Those are known only when the payload is read.
        var mayHaveRelated = envelope is { Codec: (int)BundleFormat.Kind, Type: >= MessageTypeNumber.FirstUser };
        if (found is [] && !mayHaveRelated)
        {
            Reject(origin, envelope, Answer.NoHandler(envelope.Type));
            return;
        }

        var handler = found is [var first, ..] ? first : _undecided;

        // The library's own requests have a separate dispatcher, so that they never wait behind application handlers.
        var isLibraryRequest = verb == MessageVerb.Request && envelope.Type < MessageTypeNumber.FirstLibrary && handler.Router is null;
        var targetDispatcher = isLibraryRequest ? libraryDispatcher : dispatcher;
        if (!TryReadPayload(origin, envelope, targetDispatcher, handler, out var payload, out var refusal))
        {
            Refuse(origin, envelope, refusal);
            return;
        }

        var receivers = mayHaveRelated ? handlers.Find(envelope.Type, verb, payload) : found;
        if (receivers is [])
        {
            Reject(origin, envelope, Answer.NoHandler(envelope.Type));
            return;
        }

        Enqueue(origin, envelope, payload, receivers, isLibraryRequest, batch);
    }

    /// <summary>Whether the value's own type is not the one that its sender has declared. That type may have its own handler.</summary>
    private bool IsOfDerivedType(in Envelope envelope) =>
        envelope.Codec == (int)BundleFormat.Kind && types.FindByName(BundleFormat.OwnNameOf(envelope.Payload)) is { } own && own.Number != envelope.Type;

    private void Enqueue(in MessageOrigin origin, in Envelope envelope, in MessagePayload payload, HandlerEntry[] found, bool isLibrary, MessageBatch? batch)
    {
        var handler = found[0];
        var id = envelope.Address.Sequence;
        var needsAnswer = envelope.Mode != MessageMode.BestEffort;
        var cancellation = envelope.Mode == MessageMode.Request
            ? invocation.Requests.Open(new RequestKey(origin.Sender, id), origin.Arrived, envelope.Timeout)
            : null;
        var arrival = new Arrival(envelope.Mode, envelope.Timeout, origin.Arrived, needsAnswer ? origin.Answers : null, cancellation)
        {
            MayWait = origin.LetsWait(envelope),
            Hops = envelope.Hops,
        };
        if (handler.Router is { } route)
        {
            counters.Received.Add();
            route(new RoutedMessage(origin.Sender, id, envelope.Created, envelope.Headers.Read(), arrival), payload, batch);
            return;
        }

        var context = new MessageContext(types)
        {
            Sender = origin.Sender,
            Type = handler.Type,
            Verb = envelope.Mode == MessageMode.Request ? MessageVerb.Request : MessageVerb.Message,
            Id = id,
            Created = envelope.Created,
            Delivery = needsAnswer ? Delivery.Reliable : Delivery.BestEffort,
            Headers = envelope.Headers.Read(),
            Payload = payload,
            Election = envelope.Election.IsEmpty ? null : Encoding.UTF8.GetString(envelope.Election),
            Forwarded = envelope.Origin is { } forwarded && !host.SpreadsMetadata ? forwarded : null, // only clients get such messages
        };
        if (batch is not null && found.Length == 1 && !isLibrary)
        {
            batch.Add(handler, context, arrival);
            return;
        }

        batch?.HandOver();
        if (isLibrary)
        {
            EnqueueLibraryRequest(handler, context, arrival);
        }
        else if (queue.TryEnqueue(found, context, arrival) is { } refusal)
        {
            queue.Reject(origin.Sender, id, arrival, refusal);
        }
        else
        {
            counters.Received.Add(); // the metrics count only application messages
        }
    }

    private void EnqueueLibraryRequest(HandlerEntry handler, MessageContext context, in Arrival arrival)
    {
        if (!libraryDispatcher.Enqueue(new InboundMessage(handler, context, arrival)).IsAccepted())
        {
            queue.Reject(context.Sender, context.Id, arrival, Answer.Refused(Refusal.Overloaded));
        }
    }

    /// <summary>Cancels the handler of a request whose sender has stopped waiting.</summary>
    public void OnCancel(in RequestKey request) => invocation.Requests.Cancel(request);

    /// <summary>
    /// Reads the acknowledgement or reply for a message that this node sent. A large reply is combined with its parts, which arrived earlier.
    /// </summary>
    public Answer ToAnswer(Wire.MessageKind kind, in AnswerFields fields, NodeInstance from) => fields.ToAnswer(kind, from, parts, formats);

    public void OnMalformed(Wire.MessageKind kind, NodeInstance sender)
    {
        counters.Dropped.Add();
        host.Logger.Malformed(kind, sender);
    }

    /// <summary>
    /// Gets the reason why a payload of this size would be refused, or null. It names the limit that was reached, except for the library's own requests. Those
    /// carry the parts of large messages, and a sender retries a part only on exactly the text "overloaded".
    /// </summary>
    private string? FindRefusal(HandlerDispatcher targetDispatcher, HandlerEntry handler, int size, bool mayWait)
    {
        var admission = targetDispatcher.Evaluate(handler, size, mayWait);
        if (admission.IsAccepted())
        {
            return null;
        }

        return targetDispatcher == libraryDispatcher ? Refusal.Overloaded : queue.GetReason(admission);
    }

    /// <summary>
    /// Reassembles the payload from its parts, and decompresses it. Checks for queue space first, so that a payload that does not fit is never decompressed.
    /// </summary>
    private bool TryReadPayload(
        in MessageOrigin origin,
        in Envelope envelope,
        HandlerDispatcher targetDispatcher,
        HandlerEntry handler,
        out MessagePayload payload,
        [NotNullWhen(false)] out string? refusal)
    {
        payload = default;
        var mayWait = origin.LetsWait(envelope);
        var size = parts.SizeOf(envelope.Parts, envelope.Payload.Length);
        if (!envelope.Parts.IsEmpty && size > parts.MaxMessage)
        {
            refusal = parts.TooLarge.Error!;
            return false;
        }

        refusal = FindRefusal(targetDispatcher, handler, size, mayWait);
        if (refusal is not null)
        {
            return false;
        }

        byte[]? reassembled = null;
        if (!envelope.Parts.IsEmpty && !parts.TryReassemble(origin.Sender, envelope.Parts, envelope.Payload, out reassembled))
        {
            refusal = Refusal.MissingParts;
            return false;
        }

        if (envelope.Compression != PayloadCompression.None)
        {
            var inflatedSize = formats.Compression.GetRequiredSize(envelope.Compression, reassembled is null ? envelope.Payload : reassembled);
            refusal = FindRefusal(targetDispatcher, handler, inflatedSize, mayWait);
            if (refusal is not null)
            {
                return false;
            }
        }

        return formats.TryDecode(envelope.Codec, envelope.Compression, envelope.Payload, reassembled, out payload, out refusal);
    }

    /// <summary>Answers a message that reaches no handler.</summary>
    private void Reject(in MessageOrigin origin, in Envelope envelope, in Answer answer)
    {
        parts.Drop(origin.Sender, envelope.Parts);
        if (envelope.Mode == MessageMode.BestEffort)
        {
            counters.Dropped.Add();
        }
        else
        {
            invocation.QueueAnswer(origin.Answers!, envelope.Mode, envelope.Address.Sequence, answer);
        }
    }
}

/// <summary>The origin of the messages in a packet, and the return path for their answers.</summary>
/// <param name="Sender">The id and generation of the node that sent the packet.</param>
/// <param name="Arrived">The time at which the packet arrived.</param>
/// <param name="Connection">The connection on which the packet arrived. Null for a datagram and for gossip.</param>
/// <param name="Answers">The return path for answers. Null until a receiver of reliable messages or requests sets it.</param>
/// <param name="IsSenderGone">Whether the cluster view shows that the sender has left, died or restarted.</param>
/// <param name="IsAdmitted">Whether the packet has waited in a queue since before any stop, so that a stop does not refuse its messages.</param>
internal readonly record struct MessageOrigin(
    NodeInstance Sender, Instant Arrived, Transport.ITransportConnection? Connection, AnswerPath? Answers, bool IsSenderGone = false, bool IsAdmitted = false)
{
    /// <inheritdoc cref="LaneHeader.LetsMessagesWait"/>
    public bool MayWait { get; init; }

    /// <inheritdoc cref="Arrival.MayWait"/>
    public bool LetsWait(in Envelope envelope) => MayWait && !envelope.IsImpatient;
}
