using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Deactivates Orleans' grains of streams that have no subscriptions and no more events. Each would stay for 15 minutes. Thread-safe.</summary>
internal sealed class RendezvousDeactivator(IStreamPubSub pubSub)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>The grain deactivates itself when any producer leaves a stream without subscriptions. It writes nothing for one that it never had.</summary>
    private static readonly GrainId Stranger = GrainId.Create("gossip.streams", "reader");

    private readonly Lock _gate = new();
    private HashSet<QualifiedStreamId> _recent = [];
    private HashSet<QualifiedStreamId> _earlier = [];

    public void OnAsked(QualifiedStreamId stream)
    {
        lock (_gate)
        {
            _recent.Add(stream);
            _earlier.Remove(stream);
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = stop };
        while (true)
        {
            await Task.Delay(Period, TimeProvider.System, stop).ConfigureAwait(false);

            // After a failure, Orleans collects the grain later.
            await Parallel.ForEachAsync(TakeIdle(), options, async (stream, token) =>
                await pubSub.UnregisterProducer(stream, Stranger, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)).ConfigureAwait(false);
        }
    }

    private HashSet<QualifiedStreamId> TakeIdle()
    {
        lock (_gate)
        {
            var idle = _earlier;
            _earlier = _recent;
            _recent = [];
            return idle;
        }
    }
}
