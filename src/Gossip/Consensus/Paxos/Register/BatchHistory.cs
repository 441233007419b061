using System.Collections.Immutable;

namespace Gossip.Paxos;

/// <summary>
/// The most recent batches of changes to a register. An acceptor or client that is only slightly behind catches up from them, instead of receiving the whole
/// value.
/// </summary>
internal sealed class BatchHistory
{
    /// <inheritdoc cref="IRegisterState.HistoryCapacity"/>
    public const int UsualCapacity = 256;

    /// <summary>
    /// The maximum total size of the batches, in bytes. They must fit in one frame, and beyond this size the whole value is cheaper to send. As an exception,
    /// the latest batch is kept even if it is larger.
    /// </summary>
    private const int MaxBytes = 1024 * 1024;

    private readonly LinkedList<(Position Before, Batch Batch)> _batches = [];
    private int _bytes;
    private Position _end;

    /// <summary>
    /// Appends the batches of a delta. The history is cleared first if the delta holds a whole value, or does not start where the history ends.
    /// </summary>
    public void Add(ValueDelta delta, IRegisterState state)
    {
        if (delta.Full is not null || delta.Base != _end)
        {
            _batches.Clear();
            _bytes = 0;
        }

        var position = delta.Base;
        Batch? previous = null;
        foreach (var batch in delta.Batches)
        {
            if (batch.IsIdentity)
            {
                continue;
            }

            if (previous is not null)
            {
                position = position.After(previous); // computed late, so that the last batch is not hashed
            }

            previous = batch;
            _batches.AddLast((position, batch));
            _bytes += batch.Encoded.Length;
            while (_batches.Count > state.HistoryCapacity || (_bytes > MaxBytes && _batches.Count > 1))
            {
                _bytes -= _batches.First!.Value.Batch.Encoded.Length;
                _batches.RemoveFirst();
            }
        }

        _end = delta.After;
    }

    /// <summary>
    /// Gets the delta from <paramref name="held"/> to <paramref name="value"/>: the batches in between if they are still kept, otherwise the whole value.
    /// </summary>
    public ValueDelta Since(Position held, RegisterValue value)
    {
        if (held == value.Position)
        {
            return new ValueDelta(held, [], null, held);
        }

        // The search runs backwards, because nearly all callers lack only the last batch.
        var last = _batches.Last;
        var afterLast = _end;
        while (last is not null && afterLast != value.Position)
        {
            afterLast = last.Value.Before;
            last = last.Previous;
        }

        var first = last;
        var count = 1;
        while (first is not null && first.Value.Before != held)
        {
            first = first.Previous;
            count++;
        }

        if (first is null)
        {
            return ValueDelta.Of(value);
        }

        var batches = ImmutableArray.CreateBuilder<Batch>(count);
        for (var node = first; batches.Count < count; node = node.Next)
        {
            batches.Add(node!.Value.Batch);
        }

        return new ValueDelta(held, batches.MoveToImmutable(), null, value.Position) { Result = value };
    }
}
