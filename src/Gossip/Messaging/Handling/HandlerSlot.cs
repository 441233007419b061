namespace Gossip.Messaging;

/// <summary>
/// Runs handlers on the thread pool, one message after another. Slots are reused, so a message needs no work item or task of its own.
/// </summary>
internal sealed class HandlerSlot(HandlerDispatcher dispatcher, Func<InboundMessage, ValueTask> run) : IThreadPoolWorkItem
{
    private static readonly AsyncLocal<HandlerSlot?> Running = new();

    private InboundMessage[] _messages = new InboundMessage[1]; // grows when the slot gets its first row, which most slots never do
    private ExecutionContext? _context; // has this slot as the current one; captured once, which saves an allocation for each message
    private int _next; // the index of the next message

    /// <summary>The slot of the handler that the calling code belongs to; null outside of handlers.</summary>
    public static HandlerSlot? Current => Running.Value;

    /// <summary>The messages that the slot was given last. The dispatcher guards the whole slot, except the index of the next message.</summary>
    public ReadOnlySpan<InboundMessage> Given => _messages.AsSpan(0, Count);

    public int Count { get; private set; }

    /// <summary>Whether the slot was given a row of messages that waited at one gate. They count as waiting until all have been handled.</summary>
    public bool HasRow { get; private set; }

    /// <summary>Gives the slot one message.</summary>
    public void Give(in InboundMessage message)
    {
        _messages[0] = message;
        (Count, HasRow) = (1, false);
        Volatile.Write(ref _next, 0);
    }

    /// <summary>Gives the slot messages that must be handled one after the other anyway. Returns false when there are none.</summary>
    public bool TryGiveRow(HandlerGate gate)
    {
        _messages = _messages.Length > 1 ? _messages : new InboundMessage[HandlerGate.LongestRow];
        Count = gate.TakeRow(_messages);
        HasRow = true;
        Volatile.Write(ref _next, 0);
        return Count > 0;
    }

    /// <summary>Removes the handled messages, so that an idle slot keeps no payload in memory.</summary>
    public void Clear()
    {
        Array.Clear(_messages, 0, Count);
        Count = 0;
    }

    /// <summary>Removes and returns the messages that have not started.</summary>
    public InboundMessage[] TakeBack() => _messages[Math.Min(Interlocked.Exchange(ref _next, Count), Count)..Count];

    public void Start() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        if (_context is null)
        {
            Running.Value = this;
            _context = ExecutionContext.Capture();
        }
        else
        {
            ExecutionContext.Restore(_context);
        }

        AnswerPath? owed = null;
        do
        {
            while (TryTake(out var index))
            {
                var running = Run(index);
                if (!running.IsCompletedSuccessfully)
                {
                    owed?.Send(later: false);
                    _ = GoOnAsync(running, index);
                    return;
                }

                Answer(index, ref owed);
            }
        }
        while (dispatcher.TryNext(this)); // after false, another thread may already use the slot
        owed?.Send(later: false);
    }

    private async Task GoOnAsync(ValueTask running, int index)
    {
        await ContainAsync(running).ConfigureAwait(false);
        AnswerPath? owed = null;
        Answer(index, ref owed);
        do
        {
            while (TryTake(out index))
            {
                var next = Run(index);
                if (!next.IsCompletedSuccessfully)
                {
                    owed?.Send(later: false);
                    await ContainAsync(next).ConfigureAwait(false);
                }

                Answer(index, ref owed);
            }
        }
        while (dispatcher.TryNext(this));
        owed?.Send(later: false);
    }

    private bool TryTake(out int index)
    {
        index = Interlocked.Increment(ref _next) - 1;
        return index < Count;
    }

    /// <summary>Sends the answer to a message at once when this thread has nothing else to do. Otherwise answers to one sender are briefly batched.</summary>
    private void Answer(int index, ref AnswerPath? owed)
    {
        var answers = _messages[index].Answers;
        if (owed != answers)
        {
            owed?.Send(later: false);
        }

        owed = answers;
        answers?.Send(later: dispatcher.HasWaiting);
    }

    /// <summary>
    /// Runs one message. Exceptions of handlers are already handled. An exception of a log provider can arrive here, and must not end the slot.
    /// </summary>
    private ValueTask Run(int index)
    {
        try
        {
            return run(_messages[index]);
        }
        catch (Exception)
        {
            return default; // logging failed, so the exception cannot be reported
        }
    }

    private async ValueTask ContainAsync(ValueTask running)
    {
        dispatcher.Suspend();
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (Exception)
        {
            // As in Run.
        }

        dispatcher.Resume();
    }
}
