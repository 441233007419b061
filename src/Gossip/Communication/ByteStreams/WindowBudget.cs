namespace Gossip.ByteStreams;

/// <summary>The bytes by which the receive windows of a node's streams may grow, all together. Thread-safe.</summary>
/// <param name="maxWindow">The largest window of one stream.</param>
internal sealed class WindowBudget(int maxWindow)
{
    private const int Total = 32 << 20;

    private int _taken;

    public static WindowBudget None { get; } = new(maxWindow: 0);

    /// <summary>Takes the bytes for doubling a window, if it may grow.</summary>
    public bool TryDouble(int window)
    {
        if (window > maxWindow / 2)
        {
            return false;
        }

        if (Interlocked.Add(ref _taken, window) <= Total)
        {
            return true;
        }

        Return(window);
        return false;
    }

    public void Return(int bytes) => Interlocked.Add(ref _taken, -bytes);
}
