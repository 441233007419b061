namespace Gossip.Messaging;

/// <summary>Limits the messages that are handled at the same time. The others wait, in order. Guarded by <see cref="HandlerDispatcher"/>.</summary>
internal sealed class HandlerGate(int limit)
{
    /// <summary>
    /// The largest number of messages in a row, which is a batch of waiting messages that a slot takes at once. A row also ends at about
    /// <see cref="LargestRow"/> bytes. The lock is taken once per row, which makes its cost negligible.
    /// </summary>
    public const int LongestRow = 32;

    private const int LargestRow = 64 * 1024;

    private readonly Queue<InboundMessage> _waiting = new();
    private int _inside;

    public bool IsIdle => _inside == 0;

    /// <summary>Lets a message pass. Returns false when it must wait.</summary>
    public bool TryEnter(in InboundMessage message)
    {
        if (_inside < limit)
        {
            _inside++;
            return true;
        }

        _waiting.Enqueue(message);
        return false;
    }

    /// <summary>Frees the place of a handled message. Returns true when a waiting message takes its place.</summary>
    public bool Leave(out InboundMessage next)
    {
        if (_waiting.TryDequeue(out next))
        {
            return true;
        }

        _inside--;
        return false;
    }

    /// <summary>Lets several waiting messages take the place of one that has ended, one after the other. Returns their number.</summary>
    public int TakeRow(Span<InboundMessage> row)
    {
        var count = 0;
        for (var bytes = 0L; count < row.Length && bytes < LargestRow && _waiting.TryDequeue(out var next); count++)
        {
            row[count] = next;
            bytes += next.Context.Size;
        }

        return count;
    }

    /// <summary>Removes and returns the waiting messages.</summary>
    public InboundMessage[] Clear()
    {
        var rest = _waiting.ToArray();
        _waiting.Clear();
        return rest;
    }
}
