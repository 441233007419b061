using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Clustering.Gossip;

/// <summary>Allows connections without a proof for as long as a live silo is <see cref="GrainConnections.Open"/>, as in a rolling update.</summary>
internal sealed class UnprovenConnections(IGuardedNode node, TimeProvider time)
{
    /// <summary>The time that a connection outlives the last open silo at least, so that the last answers of that silo arrive.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Waits until such a connection is allowed, because an open silo can connect before gossip has announced it.</summary>
    /// <returns>False if the token was cancelled first, or if the other side sends more than Orleans does before it has an answer.</returns>
    public async Task<bool> WaitUntilAdmittedAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (!node.AdmitsUnproven)
        {
            // Orleans' sockets buffer without a limit.
            if (cancellationToken.IsCancellationRequested || HandshakeFrames.CountWaiting(input) > HandshakeFrames.MaxSize)
            {
                return false;
            }

            await Task.Delay(Poll, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }

    /// <summary>Waits until Orleans is done with a connection, and closes it when no silo is open any more.</summary>
    public async Task WatchAsync(ConnectionContext connection, Task running, Action onClosing)
    {
        var wasKept = true;
        while (!await HasEndedAsync(running).ConfigureAwait(false))
        {
            var isKept = node.KeepsUnproven;
            if (!wasKept && !isKept)
            {
                onClosing();
                connection.Abort(new ConnectionAbortedException("The other side has not proved the cluster's key, and no silo is Open any more."));
                break;
            }

            wasKept = isKept;
        }

        await running.ConfigureAwait(false);
    }

    private async Task<bool> HasEndedAsync(Task running)
    {
        await running.WaitAsync(Grace, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return running.IsCompleted;
    }
}
