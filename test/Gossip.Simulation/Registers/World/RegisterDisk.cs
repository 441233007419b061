using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The storage of an acceptor. Records are durable after a flush, which can be slow or hang. A crash tears the write in progress, and loses later ones.
/// Records are stored as bytes, so a restart also tests their format. Storage in memory lasts as long as its process.
/// </summary>
internal sealed class RegisterDisk(RegisterWorld world, bool isDurable)
{
    private static readonly TimeSpan FlushMin = TimeSpan.FromMicroseconds(100);
    private static readonly TimeSpan FlushMax = TimeSpan.FromMilliseconds(1);
    private readonly List<byte[]> _records = [];
    private readonly Queue<(int Records, Action Then)> _waiting = [];
    private int _durable;
    private bool _isFlushing;
    private int _life;
    private int _endAfter;
    private bool _endsFlushed;
    private Action? _end;

    public IEnumerable<AcceptorRecord> Records => _records.Select(Read);

    /// <summary>The additional time of each flush.</summary>
    public TimeSpan Slowness { get; set; }

    public long HungUntil { get; set; }

    /// <summary>Writes a record, and calls an action when it and all earlier ones are durable.</summary>
    public void Append(AcceptorRecord? record, Action then, bool mayWait)
    {
        if (record is not null)
        {
            _records.Add(RecordFormat.Encode(record));
            if (_end is not null && --_endAfter < 0 && !_endsFlushed)
            {
                world.At(world.Now, End);
            }
        }

        if (!isDurable || _durable == _records.Count || !mayWait)
        {
            _durable = isDurable ? _durable : _records.Count;
            then();
        }
        else
        {
            _waiting.Enqueue((_records.Count, then));
        }

        Flush();
    }

    /// <summary>Crashes the process at a record: after it was written, or after it became durable, and always before its reply is sent.</summary>
    public void EndAt(int record, bool isFlushed, Action end) => (_endAfter, _endsFlushed, _end) = (record, isFlushed, end);

    /// <summary>The process ends.</summary>
    public void Crash()
    {
        _end = null;
        _life++;
        _isFlushing = false;
        _waiting.Clear();
        var kept = _durable;
        if (_records.Count > _durable)
        {
            var write = _records.GetRange(_durable, 1 + world.Random.Next(_records.Count - _durable)).ConvertAll(Read);
            var fate = TornWrite.Interrupt(write, world.Records, new SeededRandom(world.Setup.Seed + (ulong)world.Now));
            world.Count(fate == WriteFate.Torn, Happening.TornWrite);
            kept += fate == WriteFate.Whole ? write.Count : 0;
        }

        if (kept < _records.Count)
        {
            world.Counts.Count(Happening.RecordsLost);
        }

        _records.RemoveRange(kept, _records.Count - kept);
        _durable = kept;
    }

    /// <summary>Flushes all records, and ends the process.</summary>
    public void Close()
    {
        _durable = _records.Count;
        Crash();
    }

    private void End()
    {
        var end = _end;
        _end = null;
        end?.Invoke();
    }

    private void Flush()
    {
        if (_isFlushing || !isDurable || _durable == _records.Count || !world.Bug.Flushes)
        {
            return;
        }

        _isFlushing = true;
        var (life, target) = (_life, _records.Count);
        var end = Math.Max(world.Now, HungUntil) + (world.Between(FlushMin, FlushMax) + Slowness).Ticks;
        world.At(end, () =>
        {
            if (life != _life)
            {
                return;
            }

            _isFlushing = false;
            _durable = target;
            if (_endAfter < 0 && _endsFlushed)
            {
                End();
                if (life != _life)
                {
                    return;
                }
            }

            while (_waiting.TryPeek(out var waiting) && waiting.Records <= _durable)
            {
                _waiting.Dequeue().Then();
            }

            Flush();
        });
    }

    private AcceptorRecord Read(byte[] bytes) =>
        world.Records.TryRead(bytes, out var record) ? record : throw new ViolationException("codec", $"a record of {bytes.Length} bytes cannot be read");
}
