using System.Buffers;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Unpacks the best-effort messages of received datagrams, and passes them to their handlers. Thread-safe.
/// </summary>
/// <remarks>
/// The thread that reads datagrams also answers probes, so it must not run application code: a slow handler would get the node declared dead. That includes
/// inline handlers (<c>HandleInline</c>), which run on the reading thread only for reliable messages. Messages for inline handlers wait in a bounded queue, and
/// one pool thread runs the handlers. A burst that would overflow the handler queue waits there, too, and is unpacked in turns with the handlers.
/// </remarks>
internal sealed class DatagramInbox(INodeContext host, MessageIntake intake, BackgroundWorkTracker backgroundWork, MessagingCounters counters)
    : IThreadPoolWorkItem
{
    /// <summary>The size limit of the queue in bytes. It is about the size of the socket's receive buffer. Messages that do not fit are dropped.</summary>
    private const int MaxBytes = 2 << 20;

    /// <summary>The bytes added to the size of each queue entry, so that <see cref="MaxBytes"/> also limits the number of tiny entries.</summary>
    private const int Overhead = 128;

    private readonly Lock _gate = new();
    private readonly Queue<(MessageOrigin Origin, DatagramHeader Header, byte[] Messages, int Length)> _queue = new();
    private int _bytes;
    private bool _isRunning;

    /// <summary>Handles the messages of a datagram that is not a duplicate. Never blocks, and runs no handler on this thread.</summary>
    public void OnDatagram(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages)
    {
        if (Volatile.Read(ref _isRunning) || intake.HasBacklog)
        {
            Enqueue(origin, header, messages, count: null);
        }
        else
        {
            Unpack(origin, header, messages, isQueued: false);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        var isEmpty = false;
        using (new PostponedWork(runsHere: false))
        {
            do
            {
                isEmpty = !TryUnpackNext();
            }
            while (!isEmpty && !intake.HasBacklog);
        }

        if (isEmpty)
        {
            backgroundWork.End();
        }
        else
        {
            host.Defer(this);
        }
    }

    private bool TryUnpackNext()
    {
        (MessageOrigin Origin, DatagramHeader Header, byte[] Messages, int Length) next;
        lock (_gate)
        {
            if (!_queue.TryDequeue(out next))
            {
                return _isRunning = false;
            }

            _bytes -= next.Length + Overhead;
        }

        Unpack(next.Origin, next.Header, next.Messages.AsSpan(0, next.Length), isQueued: true);
        ArrayPool<byte>.Shared.Return(next.Messages);
        return true;
    }

    /// <summary>
    /// Passes messages to their handlers. On the reading thread, messages for inline handlers are queued instead, and consecutive messages share one entry.
    /// <paramref name="isQueued"/> is true for messages that come from the queue.
    /// </summary>
    private void Unpack(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages, bool isQueued)
    {
        var number = header.FirstMessage;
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
                (run.End, run.Count, number) = (reader.Position, run.Count + 1, number + 1);
                continue;
            }

            var isValid = Envelope.TryReadShort(reader.Bytes, MessageMode.BestEffort, number++, header.Created, out var envelope)
                && envelope.Mode == MessageMode.BestEffort;
            if (isValid && !isQueued && !intake.IsStopping && intake.FindInline(envelope) is not null)
            {
                run = (run.Count == 0 ? start : run.Start, reader.Position, run.Count + 1, envelope.Type);
                continue;
            }

            if (run.Count > 0)
            {
                Enqueue(origin, header with { FirstMessage = number - 1 - (ulong)run.Count }, messages[run.Start..run.End], run.Count);
                run = default;
            }

            if (!isValid)
            {
                intake.OnMalformed(MessageKind.Envelope, origin.Sender);
            }
            else if (!isQueued || !intake.TryRunInline(origin, envelope))
            {
                _ = intake.TryAccept(origin, envelope);
            }
        }

        if (run.Count > 0)
        {
            Enqueue(origin, header with { FirstMessage = number - (ulong)run.Count }, messages[run.Start..run.End], run.Count);
        }
    }

    private static int CountMessages(ReadOnlySpan<byte> messages)
    {
        var count = 0;
        for (var reader = new WireReader(messages); reader.Next();)
        {
            count += reader.Field == (int)MessageKind.Envelope ? 1 : 0;
        }

        return count;
    }

    private void Enqueue(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages, int? count)
    {
        lock (_gate)
        {
            if (_bytes + messages.Length + Overhead > MaxBytes)
            {
                counters.CountDropped(count ?? CountMessages(messages));
                return;
            }

            var copy = ArrayPool<byte>.Shared.Rent(messages.Length);
            messages.CopyTo(copy);
            _queue.Enqueue((origin, header, copy, messages.Length));
            _bytes += messages.Length + Overhead;
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        backgroundWork.Begin();
        host.Defer(this);
    }
}
