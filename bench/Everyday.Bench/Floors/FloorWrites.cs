using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.Paxos;
using Microsoft.Win32.SafeHandles;

namespace Everyday.Bench.Floors;

/// <summary>Writes to the store. Each process flushes each frame to a file. To dispatch a batch is to apply it to the entries, and to hash it.</summary>
internal sealed class FloorWrites(SystemName step, string file, string[] keys, byte[] value) : IFloorWork
{
    private static readonly NodeInstance Client = new(new NodeId(1), 1);
    private static readonly Meter Meter = new("Gossip");
    private static readonly Histogram<double> Durations = Meter.CreateHistogram<double>("gossip.table.operation.duration");

    private readonly SafeFileHandle _log = File.OpenHandle(file, FileMode.Create, FileAccess.Write);
    private RegisterValue _register = RegisterValue.CreateInitial(Configuration.Of(0, []), CoordinationState.Empty);
    private ulong _sequence;
    private long _logged;

    public CallMeasurement Measure()
    {
        Durations.Record(0.001, new TagList { { "gossip.node", "floor" }, { "gossip.register", "locks" }, { "gossip.operation", "change" } });
        return default;
    }

    public int Write(Span<byte> frame, int calls)
    {
        if (step < SystemName.Framing)
        {
            frame[..(calls * value.Length)].Clear();
            return calls * value.Length;
        }

        var first = _sequence + 1;
        var batch = new Batch { Changes = [.. Enumerable.Range(0, calls).Select(_ => CreateChange(++_sequence, first))] };
        batch.Encoded.Span.CopyTo(frame);
        return batch.Encoded.Length;
    }

    public void OnSent(ReadOnlySpan<byte> frame) => Handle(frame);

    public ValueTask<int> HandleAsync(ReadOnlySpan<byte> frame) => new(Handle(frame));

    private Change CreateChange(ulong sequence, ulong first)
    {
        var entry = new SetEntry(keys[sequence * 17 % (ulong)keys.Length], PayloadKind.Bytes, value);
        return new Change(new ChangeId(Client, sequence), first, OperationFormat.Encode(new WriteStore([], [entry])));
    }

    private int Handle(ReadOnlySpan<byte> frame)
    {
        var calls = step < SystemName.Framing ? frame.Length / value.Length : Read(frame);
        RandomAccess.Write(_log, frame, _logged);
        RandomAccess.FlushToDisk(_log);
        _logged += frame.Length;
        return calls;
    }

    private int Read(ReadOnlySpan<byte> frame)
    {
        if (!Batch.TryRead(frame, out var batch))
        {
            throw new InvalidDataException("A batch is malformed.");
        }

        if (step >= SystemName.Dispatch)
        {
            var evaluation = new BatchEvaluator(_register);
            _register = evaluation.TryReplay(batch) ? evaluation.Value(batch) : throw new InvalidDataException("A batch does not fit the entries.");
        }

        return batch.Changes.Length;
    }
}
