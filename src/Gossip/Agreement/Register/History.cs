using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>The latest batches, for acceptors and clients that are only slightly behind. Without them, the whole value is sent.</summary>
internal sealed class History
{
    /// <summary>The largest number of batches that are kept. They cover some seconds of a busy register, and are much smaller than the value.</summary>
    private const int Capacity = 256;

    /// <summary>
    /// The largest size of the batches in bytes. They must fit one frame, and larger ones would cost more than the whole value. The latest batch is
    /// always kept.
    /// </summary>
    private const int MaxBytes = 1024 * 1024;

    private readonly Queue<(Position Before, Batch Batch)> _batches = new(Capacity);
    private int _bytes;
    private Position _end;

    /// <summary>Records the difference that led to a value. If it does not continue the history, the history starts again.</summary>
    public void Add(ValueDelta delta)
    {
        if (delta.Full is not null || delta.Base != _end)
        {
            _batches.Clear();
            _bytes = 0;
        }

        var position = delta.Base;
        foreach (var batch in delta.Batches)
        {
            if (!batch.IsIdentity)
            {
                _batches.Enqueue((position, batch));
                _bytes += batch.Encoded.Length;
                while (_batches.Count > Capacity || (_bytes > MaxBytes && _batches.Count > 1))
                {
                    _bytes -= _batches.Dequeue().Batch.Encoded.Length;
                }

                position = position.After(batch);
            }
        }

        _end = delta.After;
    }

    /// <summary>Gets the difference from <paramref name="held"/> to <paramref name="value"/>.</summary>
    public ValueDelta Since(Position held, RegisterValue value)
    {
        if (held == value.Position)
        {
            return new ValueDelta(held, [], null, held);
        }

        var delta = ImmutableArray.CreateBuilder<Batch>();
        var leadsThere = value.Position == _end;
        foreach (var (before, batch) in _batches)
        {
            if (before == value.Position)
            {
                leadsThere = true; // the later batches belong to another round
                break;
            }

            if (before == held || delta.Count > 0)
            {
                delta.Add(batch);
            }
        }

        return leadsThere && delta.Count > 0 ? new ValueDelta(held, delta.ToImmutable(), null, value.Position) : ValueDelta.Of(value);
    }
}
