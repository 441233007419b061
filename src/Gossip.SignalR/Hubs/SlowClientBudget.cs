namespace Gossip.SignalR;

/// <summary>Bounds the memory of the messages that wait for clients which are far behind, so that other clients need not wait for them. Thread-safe.</summary>
internal sealed class SlowClientBudget(TimeProvider time)
{
    /// <summary>As much as an <see cref="Outbox"/> keeps for a slow node.</summary>
    public const int MaxBytes = 64 << 20;

    /// <summary>An estimate for the tasks of one waiting write. The message itself counts once, because its clients share it.</summary>
    private const int BytesPerWrite = 1024;

    private readonly Lock _gate = new();
    private readonly LinkedList<Entry> _entries = new();
    private long _bytes;

    /// <summary>Counts a message until its writes end. Above the limit, it disconnects the clients that are furthest behind.</summary>
    /// <returns>A task that waits only if all messages are younger than <see cref="LocalClient.WriteTimeout"/>. Then the senders are too fast.</returns>
    public async Task AddAsync(int size, List<SlowClientWrite> writes)
    {
        _ = CountAsync(new Entry(size + ((long)writes.Count * BytesPerWrite), time.GetTimestamp(), writes));
        while (FindOldestIfFull() is { } oldest)
        {
            var timeLeft = LocalClient.WriteTimeout - time.GetElapsedTime(oldest.Value.AddedAt);
            if (timeLeft > TimeSpan.Zero)
            {
                await oldest.Value.Written.WaitAsync(timeLeft, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            foreach (var write in oldest.Value.Writes.Where(static write => !write.Ended.IsCompleted))
            {
                write.Client.Context.Abort();
            }

            Remove(oldest);
        }
    }

    private async Task CountAsync(Entry entry)
    {
        LinkedListNode<Entry> place;
        lock (_gate)
        {
            place = _entries.AddLast(entry);
            _bytes += entry.Bytes;
        }

        await entry.Written.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Remove(place);
    }

    private LinkedListNode<Entry>? FindOldestIfFull()
    {
        lock (_gate)
        {
            return _bytes > MaxBytes ? _entries.First : null;
        }
    }

    private void Remove(LinkedListNode<Entry> place)
    {
        lock (_gate)
        {
            if (place.List is not null)
            {
                _entries.Remove(place);
                _bytes -= place.Value.Bytes;
            }
        }
    }

    private sealed record Entry(long Bytes, long AddedAt, List<SlowClientWrite> Writes)
    {
        public Task Written { get; } = Task.WhenAll(Writes.Select(static write => write.Ended));
    }
}

/// <summary>The write of a message to a client that is far behind.</summary>
internal readonly record struct SlowClientWrite(LocalClient Client, Task Ended);
