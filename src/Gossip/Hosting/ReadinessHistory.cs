namespace Gossip.Hosting;

/// <summary>Remembers that the node was ready, because the host creates a new <see cref="GossipHealthCheck"/> for each run. Thread-safe.</summary>
/// <param name="isStrict">Whether the node is ready only with a majority.</param>
/// <param name="isWebFarm">Whether the application gets its cookie keys from running instances, and so can start to serve without a majority.</param>
internal sealed class ReadinessHistory(bool isStrict, bool isWebFarm = false)
{
    private volatile bool _wasReady;

    /// <summary>Whether the node stays ready without a majority.</summary>
    public bool StaysReady => _wasReady && !isStrict;

    public bool IsWebFarm => isWebFarm;

    public void RecordReady() => _wasReady = true;
}
