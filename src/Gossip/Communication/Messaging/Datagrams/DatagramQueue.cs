using System.Buffers;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Keeps the messages of received datagrams, and passes them to <paramref name="unpack"/> on one pool thread at a time. Thread-safe.</summary>
/// <param name="host">The node.</param>
/// <param name="backgroundWork">Counts the queue as work while it is not empty.</param>
/// <param name="counters">Counts the messages that do not fit.</param>
/// <param name="unpack">Takes the messages of one entry.</param>
/// <param name="intake">
/// For an <paramref name="unpack"/> that never blocks: the intake whose handlers take turns with it. Null if it runs handlers itself.
/// </param>
internal sealed class DatagramQueue(
    INodeContext host, BackgroundWorkTracker backgroundWork, MessagingCounters counters, DatagramQueue.Unpacker unpack, MessageIntake? intake = null)
    : IThreadPoolWorkItem, IOrderedWorkItem
{
    /// <summary>The size limit of the queue in bytes. It is about the size of the socket's receive buffer. Messages that do not fit are dropped.</summary>
    private const int MaxBytes = 2 << 20;

    /// <summary>The bytes added to the size of each entry, so that <see cref="MaxBytes"/> also limits the number of tiny entries.</summary>
    private const int Overhead = 128;

    /// <summary>The most entries in a turn. Their messages are still in the processor's cache when the handlers run.</summary>
    private const int MaxTurn = 16;

    /// <summary>Entries share pooled blocks of this size. With an array each, a burst would need more arrays than the pool keeps.</summary>
    private const int BlockBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly Queue<(MessageOrigin Origin, DatagramHeader Header, ArraySegment<byte> Messages)> _queue = new();
    private ArraySegment<byte> _free; // the rest of the newest block
    private byte[]? _read; // the block of the entry that was taken last
    private int _bytes;
    private volatile bool _isRunning;
    private bool _isPacked; // the latest datagram was full of messages

    public delegate void Unpacker(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages);

    /// <summary>Whether an entry is waiting or being unpacked.</summary>
    public bool IsRunning => _isRunning;

    public void Enqueue(in MessageOrigin origin, in DatagramHeader header, ReadOnlySpan<byte> messages, bool isPacked = false)
    {
        lock (_gate)
        {
            _isPacked = isPacked;
            if (_bytes + messages.Length + Overhead > MaxBytes)
            {
                counters.Dropped.Add(Count(messages));
                return;
            }

            if (_free.Count <= messages.Length)
            {
                _free = ArrayPool<byte>.Shared.Rent(Math.Max(BlockBytes, messages.Length));
            }

            messages.CopyTo(_free);
            _queue.Enqueue((origin, header, _free[..messages.Length]));
            _free = _free[messages.Length..];
            _bytes += messages.Length + Overhead;
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        backgroundWork.Begin();
        RequestThread();
    }

    public void Execute()
    {
        while (intake is null ? TryUnpackNext() : TryTakeTurn())
        {
            if (intake is not null)
            {
                RequestThread();
                return;
            }
        }

        backgroundWork.End();
    }

    int IOrderedWorkItem.Run()
    {
        HandlerSlot.FlushAnswers(); // a burst may never let this thread run out of work
        Execute();
        return 0;
    }

    private void RequestThread()
    {
        if (_isPacked && intake is { HasBacklog: false })
        {
            intake.RunBehindHandlers(this);
        }
        else
        {
            host.Defer(this); // also behind the continuations of handlers that await
        }
    }

    private static int Count(ReadOnlySpan<byte> messages)
    {
        var count = 0;
        for (var reader = new WireReader(messages); reader.Next();)
        {
            count += reader.Field == (int)MessageKind.Envelope ? 1 : 0;
        }

        return count;
    }

    /// <summary>Returns false when the queue has run empty.</summary>
    private bool TryTakeTurn()
    {
        using var postponed = new DeferredSchedulingScope(runsHere: false);
        for (var count = 1; TryUnpackNext(); count++)
        {
            if (count == MaxTurn || intake!.HasBacklog)
            {
                return true;
            }
        }

        return false;
    }

    private bool TryUnpackNext()
    {
        (MessageOrigin Origin, DatagramHeader Header, ArraySegment<byte> Messages) next;
        lock (_gate)
        {
            var hasNext = _queue.TryDequeue(out next);
            if (_read is not null && _read != next.Messages.Array)
            {
                ArrayPool<byte>.Shared.Return(_read);
            }

            _read = next.Messages.Array;
            if (!hasNext)
            {
                _isRunning = false;
                _free = default;
                return false;
            }

            _bytes -= next.Messages.Count + Overhead;
        }

        unpack(next.Origin, next.Header, next.Messages);
        return true;
    }
}
