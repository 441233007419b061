using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Starts a gossip node on the first call, and makes later callers wait for that same start. After a recoverable failure, such as a port in use, the
/// next call tries again.
/// </summary>
internal sealed class NodeStart(GossipNode node, Func<Task> start)
{
    private readonly Lock _gate = new();
    private Task? _startTask;

    /// <summary>
    /// Starts the node if necessary, and waits until it has started. The token cancels only this caller's wait, because other callers may be waiting
    /// for the same start.
    /// </summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_startTask is null || (_startTask.IsFaulted && node.State == GossipNodeState.Created))
            {
                _startTask = Task.Run(start, CancellationToken.None);
            }

            return _startTask.WaitAsync(cancellationToken);
        }
    }
}
