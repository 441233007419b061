using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// The most recent batches of changes to a register. An acceptor or client that is only slightly behind catches up from them, instead of receiving the whole
/// value.
/// </summary>
internal sealed class History
{
    /// <summary>The maximum number of batches that are kept. They cover a few seconds of a busy register, and are much smaller than the whole value.</summary>
    private const int Capacity = 256;

    /// <summary>
    /// The maximum total size of the batches, in bytes. They must fit in one frame, and beyond this size the whole value is cheaper to send. As an exception,
    /// the latest batch is kept even if it is larger.
    /// </summary>
    private const int MaxBytes = 1024 * 1024;

    private readonly Queue<(Position Before, Batch Batch)> _batches = new(Capacity);
    private int _bytes;
    private Position _end;

    /// <summary>
    /// Appends the batches of a delta. The history is cleared first if the delta holds a whole value, or does not start where the history ends.
    /// </summary>
    public void Add(ValueDelta delta)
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
            if (!batch.IsIdentity)
            {
                position = previous is null ? position : position.After(previous); // computed late, so that the last batch is not hashed
                previous = batch;
                _batches.Enqueue((position, batch));
                _bytes += batch.Encoded.Length;
                while (_batches.Count > Capacity || (_bytes > MaxBytes && _batches.Count > 1))
                {
                    _bytes -= _batches.Dequeue().Batch.Encoded.Length;
                }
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

        var delta = ImmutableArray.CreateBuilder<Batch>();
        var reachesValue = value.Position == _end;
        foreach (var (before, batch) in _batches)
        {
            if (before == value.Position)
            {
                reachesValue = true; // the remaining batches come after the requested value
                break;
            }

            if (before == held || delta.Count > 0)
            {
                delta.Add(batch);
            }
        }

        return reachesValue && delta.Count > 0 ? new ValueDelta(held, delta.ToImmutable(), null, value.Position) : ValueDelta.Of(value);
    }
}
