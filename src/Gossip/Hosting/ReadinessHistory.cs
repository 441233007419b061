namespace Gossip.Hosting;

/// <summary>Remembers that the node was ready, because the host creates a new <see cref="GossipHealthCheck"/> for each run. Thread-safe.</summary>
internal sealed class ReadinessHistory(bool isStrict)
{
    private volatile bool _wasReady;

    /// <summary>Whether the node stays ready without a majority.</summary>
    public bool StaysReady => _wasReady && !isStrict;

    public void RecordReady() => _wasReady = true;
}
