using System.Runtime.InteropServices;

namespace Orleans.Streaming.Gossip;

/// <summary>Bounds the calls under way, so that no slow consumer can take them all. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A grain has a fixed number of slots. A class may take another slot only while it holds fewer than are free, so it gets half at most. Repeated calls count
/// as a class of their own, so failing grains do not hold up the healthy grains of their class.
/// </remarks>
/// <param name="total">The most calls under way.</param>
/// <param name="perGrain">The most calls of one grain or client.</param>
/// <param name="start">Starts a call.</param>
internal sealed class DeliveryLimiter(int total, int perGrain, Action<RetriedCall> start)
{
    private readonly Dictionary<GrainId, Gate> _grains = [];
    private readonly Dictionary<(GrainType Class, bool IsRepeated), Gate> _classes = [];

    /// <summary>The classes with waiting calls. They take turns.</summary>
    private readonly Queue<Gate> _crowded = [];

    public int UnderWay { get; private set; }

    public void Request(RetriedCall call)
    {
        if (!call.Target.Key.IsDefault)
        {
            var grain = CollectionsMarshal.GetValueRefOrAddDefault(_grains, call.Target, out _) ??= new Gate();
            if (grain.Held == perGrain)
            {
                grain.Waiting.Enqueue(call);
                return;
            }

            grain.Held++;
        }

        Enqueue(call);
        StartWaiting();
    }

    /// <summary>Call it before the call's <see cref="RetriedCall.Failures"/> change.</summary>
    public void Release(RetriedCall call)
    {
        UnderWay--;
        ClassOf(call).Held--;
        if (_grains.TryGetValue(call.Target, out var grain))
        {
            if (grain.Waiting.TryDequeue(out var next))
            {
                Enqueue(next);
            }
            else if (--grain.Held == 0)
            {
                _grains.Remove(call.Target);
            }
        }

        StartWaiting();
    }

    private Gate ClassOf(RetriedCall call) => CollectionsMarshal.GetValueRefOrAddDefault(_classes, (call.Target.Type, call.Failures > 0), out _) ??= new Gate();

    private void Enqueue(RetriedCall call)
    {
        var gate = ClassOf(call);
        gate.Waiting.Enqueue(call);
        if (gate.Waiting.Count == 1)
        {
            _crowded.Enqueue(gate);
        }
    }

    /// <summary>One request or release adds at most one call or slot to a class, so one turn of each is enough.</summary>
    private void StartWaiting()
    {
        for (var turns = _crowded.Count; turns > 0; turns--)
        {
            var gate = _crowded.Dequeue();
            if (gate.Held < total - UnderWay)
            {
                gate.Held++;
                UnderWay++;
                start(gate.Waiting.Dequeue());
            }

            if (gate.Waiting.Count > 0)
            {
                _crowded.Enqueue(gate);
            }
        }
    }

    private sealed class Gate
    {
        public int Held { get; set; }

        public Queue<RetriedCall> Waiting => field ??= [];
    }
}
