using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// A disk that flushes all waiting records together. A flush can be slow or hang. A crash tears the write in progress, and loses later ones. Storage in
/// memory needs no flush, and lasts as long as its process.
/// </summary>
internal sealed class RegisterDisk(RegisterWorld world, bool isDurable) : SimDisk(world.Codec)
{
    private static readonly TimeSpan FlushMin = TimeSpan.FromMicroseconds(100);
    private static readonly TimeSpan FlushMax = TimeSpan.FromMilliseconds(1);
    private readonly Queue<(int Records, Action Then)> _waiting = [];
    private bool _isFlushing;
    private int _life;
    private int _endAfter;
    private bool _endsFlushed;
    private Action? _end;

    /// <summary>The additional time of each flush.</summary>
    public TimeSpan Slowness { get; set; }

    public long HungUntil { get; set; }

    public override void Append(AcceptorRecord? record, Action then) => Append(record, then, mayWait: true);

    /// <summary>Writes a record. Without <paramref name="mayWait"/>, the action does not wait for the flush.</summary>
    public void Append(AcceptorRecord? record, Action then, bool mayWait)
    {
        Write(record);
        if (record is not null && _end is not null && --_endAfter < 0 && !_endsFlushed)
        {
            world.At(world.Now, End);
        }

        if (!isDurable)
        {
            FlushAll();
        }

        if (IsWriting && mayWait)
        {
            _waiting.Enqueue((Count, then));
        }
        else
        {
            then();
        }

        Flush();
    }

    /// <summary>Crashes the process at a record: after it was written, or after it became durable, and always before its reply is sent.</summary>
    public void EndAt(int record, bool isFlushed, Action end) => (_endAfter, _endsFlushed, _end) = (record, isFlushed, end);

    public override void Crash()
    {
        _end = null;
        _life++;
        _isFlushing = false;
        _waiting.Clear();
        if (IsWriting)
        {
            var written = Count;
            var fate = Interrupt(1 + world.Random.Next(Count - Durable), new SeededRandom(world.Setup.Seed + (ulong)world.Now));
            world.Count(fate == WriteFate.Torn, Happening.TornWrite);
            world.Count(Count < written, Happening.RecordsLost);
        }
    }

    private void End()
    {
        var end = _end;
        _end = null;
        end?.Invoke();
    }

    private void Flush()
    {
        if (_isFlushing || !IsWriting || !world.Bug.Flushes)
        {
            return;
        }

        _isFlushing = true;
        var (life, target) = (_life, Count);
        var end = Math.Max(world.Now, HungUntil) + (world.Between(FlushMin, FlushMax) + Slowness).Ticks;
        world.At(end, () =>
        {
            if (life != _life)
            {
                return;
            }

            _isFlushing = false;
            Durable = target;
            if (_endAfter < 0 && _endsFlushed)
            {
                End();
                if (life != _life)
                {
                    return;
                }
            }

            while (_waiting.TryPeek(out var waiting) && waiting.Records <= Durable)
            {
                _waiting.Dequeue().Then();
            }

            Flush();
        });
    }
}
