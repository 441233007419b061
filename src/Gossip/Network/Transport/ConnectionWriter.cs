namespace Gossip.Transport;

/// <summary>Writes the queued frames of a connection to its link.</summary>
internal sealed class ConnectionWriter(ITransportConnection connection, FrameQueue queue, ConnectionActivity activity, ConnectionTable table)
{
    /// <summary>Writes until the queue is closed and empty.</summary>
    public async Task DrainAsync(IByteLink link, CancellationToken cancellationToken)
    {
        while (true)
        {
            await queue.WaitAsync().ConfigureAwait(false); // also completes when the queue is closed
            var batch = queue.Take();
            if (batch.IsEmpty)
            {
                return;
            }

            activity.OnWriting();
            await link.SendAsync(batch, cancellationToken).ConfigureAwait(false);
            activity.OnWritten(batch.Length);
            CountFrames(batch.Span);
            var (mustYield, hasRoomForBulk) = queue.Release();
            if (mustYield)
            {
                await queue.YieldAsync().ConfigureAwait(false); // lets the thread that called Flush return, instead of writing other senders' frames
            }

            if (hasRoomForBulk)
            {
                table.Sink.OnSendSpaceAvailable(connection);
            }
        }
    }

    private void CountFrames(ReadOnlySpan<byte> frames)
    {
        table.Counters.FrameBytesOut.Add(frames.Length);
        while (!frames.IsEmpty)
        {
            FrameFormat.TakeFirst(ref frames);
            table.Counters.FramesOut.Add();
        }
    }
}
