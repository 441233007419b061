using Gossip.Paxos;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>
/// A disk that flushes each record by itself, so a slow one falls behind under load. A flush ends only while the process runs. A crash tears all records
/// that wait.
/// </summary>
internal sealed class CoordinationDisk(CoordinationWorld world, EngineHost host) : SimDisk(world.Codec)
{
    private static readonly long FlushMax = TimeSpan.FromMilliseconds(1).Ticks;
    private long _flushedAt;

    public override void Append(AcceptorRecord? record, Action then)
    {
        Write(record);
        var written = Count;
        var life = host.Life;
        _flushedAt = Math.Max(_flushedAt, world.Now + (record is null ? 0 : world.SlowFlush.Ticks + world.Random.NextTicks(FlushMax)));
        world.At(_flushedAt, () => host.Receive(life, () =>
        {
            Durable = written;
            then();
        }));
    }

    public override void Crash()
    {
        if (IsWriting)
        {
            world.InterruptedWrites.Add(Interrupt(Count - Durable, world.Random));
        }
    }

    protected override bool CanEncode(AcceptorRecord record) => !LargeRecord.IsNeededFor(record);
}
