using System.Buffers.Binary;
using System.Globalization;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>Measures clusters of growing size in virtual time: joins, idle traffic, detection of crashes, and broadcasts.</summary>
internal sealed class ScaleMeasurement
{
    private const int Seeds = 2;
    private const int Samples = 9;
    private const int PayloadBytes = 64;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan BroadcastStep = TimeSpan.FromMilliseconds(0.1);
    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(2);

    private readonly SimWorld _world;
    private readonly ConvergenceBounds _bounds;
    private long _bytes;
    private ulong _broadcasts;

    private ScaleMeasurement(int nodes)
    {
        _world = new SimWorld(new SimSetup
        {
            Seed = 1,
            Nodes = nodes,
            Timing = ProtocolTiming.Lan,
            Conditions = new LinkConditions
            {
                Latency = TimeSpan.FromMilliseconds(0.2),
                LatencySpread = TimeSpan.FromMilliseconds(0.3),
                Jitter = TimeSpan.FromMilliseconds(0.1),
            },
        })
        {
            FalseDeathsForbidden = true,
        };
        _bounds = new ConvergenceBounds(_world);
        _world.Network.Tamper = (_, _, packet) =>
        {
            _bytes += packet.Length;
            return packet;
        };
    }

    /// <summary>Measures a cluster for each of the given numbers of nodes, and prints a table.</summary>
    public static int Run(ReadOnlySpan<string> sizes)
    {
        Console.WriteLine("nodes  join s  KB/node  idle B/s/node  process killed s  host lost s  broadcast ms  virtual s  processor s  (of it join)  events/s");
        foreach (var size in sizes)
        {
            Console.WriteLine(new ScaleMeasurement(int.Parse(size, CultureInfo.InvariantCulture)).Measure());
        }

        return 0;
    }

    private string Measure()
    {
        var nodes = _world.Nodes.Count;
        var begun = Environment.CpuUsage.TotalTime;
        ClusterScript.Seed(_world, Seeds);
        ClusterScript.Start(_world, _world.Nodes.Take(Seeds));
        ClusterScript.Start(_world, _world.Nodes.Skip(Seeds));
        var join = Await(_bounds.Join(nodes));
        var joinTime = Environment.CpuUsage.TotalTime - begun;
        var joinBytes = _bytes / nodes;

        _world.RunFor(IdleTime); // until view exchanges are as rare as they get
        _bytes = 0;
        _world.RunFor(IdleTime);
        var idle = _bytes / IdleTime.TotalSeconds / nodes;

        var broadcasts = Sample(Broadcast);
        var killed = Sample(() => Crash(silently: false));
        var lost = Sample(() => Crash(silently: true));
        var busy = Environment.CpuUsage.TotalTime - begun;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{nodes,5}  {join.TotalSeconds,6:F2}  {joinBytes / 1000.0,7:F0}  {idle,13:F0}  {Text(killed, 1),16}  {Text(lost, 1),11}  "
            + $"{Text(broadcasts, 1000),12}  {Trace.Seconds(_world.Now),9:F0}  {busy.TotalSeconds,11:F1}  {joinTime.TotalSeconds,12:F1}  "
            + $"{_world.Events / busy.TotalSeconds,8:F0}");
    }

    private TimeSpan Await(TimeSpan bound) => ViewAgreement.Await(_world, bound + _bounds.Repair, step: Step);

    /// <summary>Measures the time until all others know that a node has crashed. Afterwards, the node starts again.</summary>
    private TimeSpan Crash(bool silently)
    {
        _world.RunFor(ClusterDraw.Between(_world.Random, TimeSpan.Zero, _world.Setup.Timing.ProbeInterval));
        var victim = PickNode();
        _world.Crash(victim, silently);
        var detection = Await(_bounds.Detection(1));
        _world.Start(victim);
        Await(_bounds.Join(1));
        return detection;
    }

    /// <summary>Measures the time until all nodes have a broadcast.</summary>
    private TimeSpan Broadcast()
    {
        _world.RunFor(_world.Setup.Timing.ProbeInterval);
        var sender = PickNode();
        var begun = _world.Now;
        var last = _world.Counts[Fault.BroadcastReceived] + _world.Nodes.Count - 1;
        Span<byte> payload = stackalloc byte[PayloadBytes];
        payload.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(payload, ++_broadcasts);
        sender.Engine!.TryBroadcast(sender.At(_world), payload);
        _world.AfterCall(sender);
        while (_world.Counts[Fault.BroadcastReceived] < last && _world.Now - begun < _world.Setup.BroadcastWindow.Ticks)
        {
            _world.RunFor(BroadcastStep);
        }

        return TimeSpan.FromTicks(_world.Now - begun);
    }

    private SimNode PickNode() => _world.Nodes[_world.Random.Next(_world.Nodes.Count)];

    private static TimeSpan[] Sample(Func<TimeSpan> measure) => [.. Enumerable.Range(0, Samples).Select(_ => measure()).Order()];

    /// <summary>The median, and the worst value in parentheses.</summary>
    private static string Text(TimeSpan[] sorted, double factor) =>
        string.Create(CultureInfo.InvariantCulture, $"{sorted[Samples / 2].TotalSeconds * factor:F2} ({sorted[^1].TotalSeconds * factor:F2})");
}
