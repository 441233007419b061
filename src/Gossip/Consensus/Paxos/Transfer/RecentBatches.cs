using System.Collections.Immutable;

namespace Gossip.Paxos;

/// <summary>
/// The batches that a node has lately proposed or applied, by the positions that they lead to. Unlike a <see cref="BatchHistory"/>, they form a tree, and so
/// outlast a change of the coordinator. Pure (no I/O or clocks).
/// </summary>
internal sealed class RecentBatches
{
    private const int MaxCount = 1024;

    /// <summary>Half a frame. The latest batch is kept even if it is larger.</summary>
    private const int MaxBytes = 2 * 1024 * 1024;

    private readonly Dictionary<Position, (Position Before, Batch Batch)> _steps = [];
    private readonly Queue<Position> _order = [];
    private int _bytes;

    /// <summary>Adds the batches of a delta that is known to lead to its position.</summary>
    public void Add(ValueDelta delta)
    {
        if (delta.Full is not null)
        {
            return;
        }

        var before = delta.Base;
        for (var i = 0; i < delta.Batches.Length; i++)
        {
            var batch = delta.Batches[i];
            var after = i == delta.Batches.Length - 1 ? delta.After : before.After(batch);
            if (!batch.IsIdentity && _steps.TryAdd(after, (before, batch)))
            {
                _order.Enqueue(after);
                _bytes += batch.Encoded.Length;
            }

            before = after;
        }

        while (_order.Count > MaxCount || (_bytes > MaxBytes && _order.Count > 1))
        {
            _steps.Remove(_order.Dequeue(), out var oldest);
            _bytes -= oldest.Batch.Encoded.Length;
        }
    }

    /// <summary>Finds the shortest delta that leads to a position from one of some others.</summary>
    public ValueDelta? Find(ImmutableArray<Position> bases, Position target)
    {
        var batches = new Stack<Batch>();
        var position = target;
        while (!bases.Contains(position))
        {
            if (!_steps.TryGetValue(position, out var step))
            {
                return null;
            }

            batches.Push(step.Batch);
            position = step.Before;
        }

        return new ValueDelta(position, [.. batches], null, target);
    }

    public void Clear()
    {
        _steps.Clear();
        _order.Clear();
        _bytes = 0;
    }
}
