using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Unpacks the best-effort messages of received datagrams, and passes them to their handlers. Thread-safe.
/// </summary>
/// <remarks>
/// The thread that reads datagrams also answers probes, so it must not run application code: a slow handler would get the node declared dead. That includes
/// inline handlers (<c>HandleInline</c>), which run on the reading thread only for reliable messages. Messages for inline handlers wait in a bounded queue, and
/// one pool thread runs the handlers. A burst waits in another one. The thread of the handlers unpacks it in turns with them, so it neither overflows
/// their queue nor makes two cores share that queue.
/// </remarks>
internal sealed class DatagramInbox
{
    /// <summary>The size of several messages in a datagram, in bytes, from which more datagrams are likely to follow.</summary>
    private const int BurstBytes = 900;

    private readonly MessageIntake _intake;
    private readonly DatagramQueue _inline;
    private readonly DatagramQueue _burst;
    private object? _lastSender;

    public DatagramInbox(INodeContext host, MessageIntake intake, BackgroundWorkTracker backgroundWork, MessagingCounters counters)
    {
        _intake = intake;
        _inline = new(host, backgroundWork, counters, (in origin, in header, messages) => Unpack(origin, header, messages, isQueued: true));
        _burst = new(host, backgroundWork, counters, (in origin, in header, messages) => Unpack(origin, header, messages, isQueued: false), intake);
    }

    /// <summary>Handles the messages of a datagram that is not a duplicate. Never blocks, and runs no handler on this thread.</summary>
    public void OnDatagram(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages)
    {
        var first = new WireReader(messages);
        var isPacked = messages.Length > BurstBytes && first.Next() && first.Position <= messages.Length / 2;
        var isBusy = isPacked || _burst.IsRunning || _intake.HasBacklog;
        if (isBusy && !_intake.IsStopping)
        {
            _burst.Enqueue(origin with { IsAdmitted = true }, header, messages, isPacked);
        }
        else
        {
            Unpack(origin, header, messages, isQueued: false);
        }
    }

    private object Box(NodeInstance sender) => _lastSender is { } last && (NodeInstance)last == sender ? last : _lastSender = sender;

    /// <summary>
    /// Passes messages to their handlers. Messages for inline handlers are queued instead, and consecutive messages share one entry.
    /// <paramref name="isQueued"/> is true for messages that come from that queue.
    /// </summary>
    private void Unpack(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages, bool isQueued)
    {
        var number = header.FirstMessage;
        using var batch = _intake.BeginBatch(Box(origin.Sender));
        (int Start, int End, int Count, int Type) run = default; // the latest consecutive messages for inline handlers
        var reader = new WireReader(messages);
        for (var start = 0; reader.Next(); start = reader.Position) // a datagram's zero padding is not a valid field, so it ends the loop
        {
            if (reader.Field != (int)MessageKind.Envelope)
            {
                continue; // a message kind of a later version
            }

            if (run.Count > 0 && Envelope.StartsWithType(reader.Bytes, run.Type)) // saves reading the whole message twice
            {
                run.End = reader.Position;
                run.Count++;
                number++;
                continue;
            }

            var isValid = Envelope.TryReadShort(reader.Bytes, MessageMode.BestEffort, number++, header.Created, out var envelope)
                && envelope.Mode == MessageMode.BestEffort;
            var mayJoinRun = !isQueued && (origin.IsAdmitted || !_intake.IsStopping);
            if (isValid && mayJoinRun && _intake.FindInline(envelope, batch) is not null)
            {
                run = (run.Count == 0 ? start : run.Start, reader.Position, run.Count + 1, envelope.Type);
                continue;
            }

            if (run.Count > 0)
            {
                _inline.Enqueue(origin, header with { FirstMessage = number - 1 - (ulong)run.Count }, messages[run.Start..run.End]);
                run = default;
            }

            if (!isValid)
            {
                _intake.OnMalformed(MessageKind.Envelope, origin.Sender);
            }
            else
            {
                _intake.Accept(origin, envelope, batch, mayRunInline: isQueued);
            }
        }

        if (run.Count > 0)
        {
            _inline.Enqueue(origin, header with { FirstMessage = number - (ulong)run.Count }, messages[run.Start..run.End]);
        }
    }
}
