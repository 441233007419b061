using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The storage of an acceptor. Records are stored as bytes, so a restart also tests their format. Here they are durable at once. A derived class flushes
/// them later, and so has something to lose in a crash.
/// </summary>
internal class SimDisk(PaxosCodec codec)
{
    private readonly List<(byte[] Bytes, AcceptorRecord? Object)> _records = [];

    public IEnumerable<AcceptorRecord> Records => _records.Select(record => record.Object ?? codec.ReadRecord(record.Bytes));

    public int Count => _records.Count;

    /// <summary>Whether a crash would interrupt a write.</summary>
    public bool IsWriting => Durable < Count;

    /// <summary>The number of records that survive any crash.</summary>
    protected int Durable { get; set; }

    /// <summary>Writes a record, if there is one, and calls an action when it and all earlier ones are durable.</summary>
    public virtual void Append(AcceptorRecord? record, Action then)
    {
        Write(record);
        FlushAll();
        then();
    }

    public void FlushAll() => Durable = Count;

    /// <summary>The process ends.</summary>
    public virtual void Crash()
    {
    }

    public void Erase()
    {
        _records.Clear();
        Durable = 0;
    }

    /// <summary>Whether a record has bytes of its own. Another one is kept as an object, and a crash tears the bytes of a promise in its place.</summary>
    protected virtual bool CanEncode(AcceptorRecord record) => true;

    protected void Write(AcceptorRecord? record)
    {
        if (record is not null)
        {
            _records.Add(CanEncode(record) ? (RecordFormat.Encode(record), null) : (RecordFormat.Encode(new PromiseRecord(default)), record));
        }
    }

    /// <summary>Interrupts the write of the first <paramref name="count"/> records that are not durable, and loses all later ones.</summary>
    protected WriteFate Interrupt(int count, SeededRandom random)
    {
        var write = _records.GetRange(Durable, count).ConvertAll(record => codec.ReadRecord(record.Bytes));
        var fate = TornWrite.Interrupt(write, codec.Records, random);
        Durable += fate == WriteFate.Whole ? count : 0;
        _records.RemoveRange(Durable, Count - Durable);
        return fate;
    }
}
