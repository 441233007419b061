using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip.Topics;

/// <summary>The publications of a <see cref="TopicInbox"/> that wait to be read, limited in number and in bytes. Thread-safe.</summary>
internal sealed class InboxBuffer(SubscribeOptions options, long maxBytes, InboxMemory memory, TimeProvider time, CancellationToken stopping)
{
    private readonly Lock _gate = new();
    private readonly Channel<MessageContext> _channel = Channel.CreateUnbounded<MessageContext>();
    private readonly HashSet<MessageContext> _counted = []; // the queued publications that are charged to the shared memory
    private bool _letsWait = options.ChosenInboxCapacity is null;
    private TaskCompletionSource? _changed;
    private int _count;
    private long _bytes;
    private Instant? _fullSince; // null if it has had room since the latest read

    public int Count => _channel.Reader.Count;

    /// <summary>Without the lock, the result is only a hint.</summary>
    /// <remarks>An empty inbox ignores the shared memory limit. Otherwise other inboxes that are never read could block it.</remarks>
    public bool HasRoom(int size, int ahead)
    {
        var fitsOwnLimits = _count + ahead < options.InboxCapacity && _bytes + size <= maxBytes;
        var fitsSharedMemory = _count == 0 || memory.HasRoom(size, _bytes);
        return fitsOwnLimits && fitsSharedMemory;
    }

    public bool LetsWait(MessageContext context) => _letsWait && context.Wait.IsAllowed && !stopping.IsCancellationRequested;

    /// <summary>The handler of the subscription. While it waits for room, the later publications of that publisher stay in the handler queue.</summary>
    public async ValueTask<MessagePayload> AddAsync(MessageContext context, CancellationToken cancellationToken)
    {
        while (!TryReserve(context, out var changed))
        {
            var left = context.Wait.IsAllowed ? TimeLeftOf(context.Wait) : TimeSpan.Zero;
            if (changed is null || left.TotalMilliseconds < 1) // a timer cannot wait for less
            {
                throw new AnswerException(Answer.Refused(TopicInbox.FullReason));
            }

            await changed.WaitAsync(left, GuardedTimeProvider.Unwrap(time), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_channel.Writer.TryWrite(context))
        {
            return default;
        }

        ReleaseAll();
        throw new AnswerException(new Answer(SendOutcome.NoHandler, "the subscription has ended"));
    }

    /// <summary>Refuses the publications that wait for room, and lets no further one wait.</summary>
    public void EndWaiting()
    {
        lock (_gate)
        {
            _letsWait = false;
            SignalChange();
        }
    }

    public void Complete()
    {
        EndWaiting();
        _channel.Writer.TryComplete();
        ReleaseAll();
    }

    public async IAsyncEnumerable<MessageContext> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var context in _channel.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            lock (_gate)
            {
                _fullSince = null;
                _count--;
                _bytes -= context.HeldBytes;
                if (_counted.Remove(context))
                {
                    memory.Release(context);
                }

                SignalChange();
            }

            yield return context;
        }
    }

    /// <summary>A reader that leaves the inbox full for a whole timeout has stopped. It must not hold up each further publication for as long.</summary>
    private TimeSpan TimeLeftOf(CapacityWait wait)
    {
        lock (_gate)
        {
            var now = time.GetInstant();
            var readerIsGoneAt = (_fullSince ?? now) + wait.Timeout;
            return Instant.Min(wait.Deadline, readerIsGoneAt) - now;
        }
    }

    /// <param name="context">The publication.</param>
    /// <param name="changed">Completes when another attempt is worthwhile. Null if the publication need not or may not wait.</param>
    private bool TryReserve(MessageContext context, out Task? changed)
    {
        changed = null;
        lock (_gate)
        {
            if (HasRoom(context.HeldBytes, ahead: 0))
            {
                _count++;
                _bytes += context.HeldBytes;
                if (_counted.Add(context))
                {
                    memory.Hold(context);
                }

                _fullSince = _count < options.InboxCapacity ? null : time.GetInstant();
                return true;
            }

            _fullSince ??= time.GetInstant(); // the byte limit is noticed only here, when a publication does not fit
            if (LetsWait(context))
            {
                _changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                changed = _changed.Task;
            }

            return false;
        }
    }

    /// <summary>Returns the shared memory of an ended inbox, because its remaining publications may never be read.</summary>
    private void ReleaseAll()
    {
        lock (_gate)
        {
            foreach (var context in _counted)
            {
                memory.Release(context);
            }

            _counted.Clear();
        }
    }

    private void SignalChange()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
