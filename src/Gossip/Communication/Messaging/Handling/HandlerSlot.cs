using System.Runtime.CompilerServices;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// A worker that runs handlers on the thread pool, one message at a time. Slots are reused, so a message needs no work item or task of its own.
/// </summary>
internal sealed class HandlerSlot(HandlerDispatcher dispatcher, Func<InboundMessage, ValueTask> run) : IOrderedWorkItem
{
    [ThreadStatic]
    private static AnswerPath? _unflushed; // kept from one slot to the next, so that their answers share a packet

    private InboundMessage[] _messages = new InboundMessage[1]; // grows in TryAssignBatch, which only ordered handlers need
    private ExecutionContext? _plainContext; // without the values that a handler has set
    private (HandlerCall Call, ExecutionContext Context)? _latest; // kept for the next such call, which saves allocations
    private TaskCompletionSource? _ended;
    private int _next; // the index of the next message

    /// <summary>The slot of the handler that the calling code belongs to; null outside of handlers.</summary>
    public static HandlerSlot? Current => HandlerCall.Current?.Slot;

    /// <summary>The messages that the slot was last given. The dispatcher's lock guards all state of the slot, except the index of the next message.</summary>
    public ReadOnlySpan<InboundMessage> Messages => _messages.AsSpan(0, Count);

    public int Count { get; private set; }

    /// <summary>The handler of those messages.</summary>
    public HandlerEntry Handler => _messages[0].Handler;

    public HandlerDispatcher Dispatcher => dispatcher;

    /// <summary>The slot's position in its <see cref="SlotPool"/>.</summary>
    public int Index { get; set; }

    /// <summary>Whether the slot was given a batch of messages. They count as waiting until the batch ends, or the queue looks full.</summary>
    public bool HasBatch { get; private set; }

    /// <summary>The number of messages at the start of a batch that no longer count as waiting.</summary>
    public int Settled { get; set; }

    /// <summary>The number of the slot's messages that are running or have been handled.</summary>
    public int Started => Math.Min(Volatile.Read(ref _next), Count);

    /// <summary>Whether the running message has left its gates early (<see cref="HandlerEntry.OrdersOnlyStart"/>).</summary>
    public bool HasLeftGates { get; set; }

    /// <summary>The group in which the slot counts. A batch stays in that of the message before it.</summary>
    public SlotGroup? Group { get; private set; }

    public void Assign(in InboundMessage message, SlotGroup group)
    {
        _messages[0] = message;
        Group = group;
        Count = 1;
        HasBatch = false;
        HasLeftGates = false;
        Volatile.Write(ref _next, 0);
    }

    /// <summary>
    /// Gives the slot a batch of messages with the same ordering key, which must run one at a time anyway. Returns false when no message is waiting at
    /// <paramref name="gate"/>.
    /// </summary>
    public bool TryAssignBatch(HandlerGate gate)
    {
        _messages = _messages.Length > 1 ? _messages : new InboundMessage[HandlerGate.MaxBatchCount];
        Count = gate.TakeBatch(_messages);
        HasBatch = true;
        Settled = 0;
        Volatile.Write(ref _next, 0);
        return Count > 0;
    }

    /// <summary>Removes the handled messages, so that an idle slot keeps no payload in memory.</summary>
    public void Clear()
    {
        Array.Clear(_messages, 0, Count);
        Count = 0;
        _ended?.SetResult();
        _ended = null;
    }

    /// <summary>Completes when the slot has finished the messages that it has now.</summary>
    public Task WhenEnded() => (_ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Removes and returns the messages that have not started.</summary>
    public InboundMessage[] TakeUnstarted() => _messages[Math.Min(Interlocked.Exchange(ref _next, Count), Count)..Count];

    /// <summary>Sends the answers that the slots on this thread have left.</summary>
    public static void FlushAnswers()
    {
        _unflushed?.Send(mayDefer: false);
        _unflushed = null;
    }

    /// <summary>Runs messages until the slot is idle or a handler awaits something.</summary>
    int IOrderedWorkItem.Run()
    {
        _plainContext ??= ExecutionContext.Capture();
        var calls = 0;
        do
        {
            while (TryTake(out var index))
            {
                calls++;
                var running = Run(index);
                if (!running.IsCompletedSuccessfully)
                {
                    _ = ContinueAsync(running, index);
                    return calls;
                }

                SendAnswer(index, ref _unflushed);
            }
        }
        while (dispatcher.TryAssignNext(this)); // once this returns false, another thread may be using the slot
        return calls;
    }

    private async Task ContinueAsync(ValueTask running, int index)
    {
        await Suspend(running);
        Resume(index);
        AnswerPath? unflushed = null;
        SendAnswer(index, ref unflushed);
        do
        {
            while (TryTake(out index))
            {
                var next = Run(index);
                if (!next.IsCompletedSuccessfully)
                {
                    unflushed?.Send(mayDefer: false);
                    await Suspend(next);
                    Resume(index);
                }

                SendAnswer(index, ref unflushed);
            }
        }
        while (dispatcher.TryAssignNext(this));
        unflushed?.Send(mayDefer: false);
    }

    private bool TryTake(out int index)
    {
        index = Interlocked.Increment(ref _next) - 1;
        return index < Count;
    }

    /// <summary>
    /// Sends the acknowledgement or reply for a message. While other messages are waiting, answers to the same sender are briefly batched.
    /// <paramref name="unflushed"/> tracks the sender whose answers may still be unsent.
    /// </summary>
    private void SendAnswer(int index, ref AnswerPath? unflushed)
    {
        var answers = _messages[index].Answers?.Outlet;
        if (unflushed != answers)
        {
            unflushed?.Send(mayDefer: false);
        }

        unflushed = answers;
        answers?.Send(mayDefer: dispatcher.HasWaiting);
    }

    /// <summary>
    /// Runs one message. Exceptions from handlers are caught earlier, but an exception from a logging provider can reach this method. That exception must not
    /// stop the slot.
    /// </summary>
    private ValueTask Run(int index)
    {
        try
        {
            var context = ContextFor(_messages[index]);
            ExecutionContext.Restore(context); // so that async-local values that a handler sets do not reach the next one
            return run(_messages[index]);
        }
        catch (Exception)
        {
            return default; // logging failed, so the exception cannot be reported
        }
    }

    private ExecutionContext ContextFor(in InboundMessage message)
    {
        var hops = HandlerCall.HopsAfter(message);
        if (_latest is { } latest && latest.Call.Hops == hops && latest.Call.Load == message.Handler.Load)
        {
            return latest.Context;
        }

        ExecutionContext.Restore(_plainContext!);
        var call = new HandlerCall(this, hops, message.Handler.Load, message.Handler.Type);
        var context = call.Enter();
        _latest = (call, context);
        return context;
    }

    private ConfiguredTaskAwaitable Suspend(ValueTask running)
    {
        dispatcher.Suspend(this);
        return running.AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // only a logging provider can throw here
    }

    private void Resume(int index)
    {
        dispatcher.Resume(this);
        if (Handler.Load.Running > 1) // without the lock, the count is a hint
        {
            _messages[index].Answers?.Outlet?.SendSoon();
        }
    }
}
