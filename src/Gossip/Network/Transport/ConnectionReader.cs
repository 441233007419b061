using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Reads the frames of a connection within the receive budget, and passes them to the sink in order.</summary>
internal sealed class ConnectionReader(StreamConnection connection, ConnectionActivity activity, ConnectionTable table)
{
    private readonly ReceiveBufferLease _room = new(table.Budget, table.Options.Scheduler);
    private bool _hasReceivedFrame;
    private bool _isHandlingFrame;

    public bool HasReceivedFrame => Volatile.Read(ref _hasReceivedFrame);

    public bool IsHandlingFrame => Volatile.Read(ref _isHandlingFrame);

    /// <inheritdoc cref="ITransport.IsReceivingFrom"/>
    public bool IsReceiving => IsHandlingFrame || activity.IsFrameArriving || IsKnownPeerWaiting;

    /// <summary>The sink closes a connection whose frame is malformed, or not encrypted with a key of this node.</summary>
    public bool IsUnauthenticated => connection.IsAccepted && !HasReceivedFrame;

    private bool IsKnownPeerWaiting => _room.IsWaiting && !IsUnauthenticated;

    /// <summary>Whether the connection has long made no use of room that others need, or is an unauthenticated peer's that has long waited for room.</summary>
    public bool HasStalledWithoutRoom()
    {
        var isContending = _room.IsInTheWay || (_room.IsWaiting && IsUnauthenticated);
        return isContending && activity.LacksProgressFor(table.Options.FirstFrameTimeout);
    }

    /// <summary>Reads until the peer closes the link. Returns whether it has done so between two frames.</summary>
    public async Task<bool> ReadToEndAsync(IByteLink link, CancellationToken cancellationToken)
    {
        using var decoder = new FrameDecoder(table.Options.MaxFrameSize);
        try
        {
            var hasEndedFrame = false;
            while (true)
            {
                if (!_room.TryReserve(decoder, hasEndedFrame, IsUnauthenticated))
                {
                    await _room.WaitAsync(decoder, IsUnauthenticated, cancellationToken).ConfigureAwait(false);
                    activity.OnReceived(isWithinFrame: true);
                }

                var count = await link.ReceiveAsync(decoder.GetMemory(), cancellationToken).ConfigureAwait(false);
                if (count == 0)
                {
                    return decoder.IsEmpty;
                }

                connection.Watch.OnReceived(table.Options.TimeProvider.GetInstant());
                decoder.Advance(count);
                table.Counters.FrameBytesIn.Add(count);
                hasEndedFrame = await DeliverAsync(decoder, cancellationToken).ConfigureAwait(false);
                activity.OnReceived(isWithinFrame: !decoder.IsEmpty);
            }
        }
        finally
        {
            _room.Release();
        }
    }

    /// <summary>Returns whether there was a complete frame.</summary>
    private async ValueTask<bool> DeliverAsync(FrameDecoder decoder, CancellationToken cancellationToken)
    {
        var hasDelivered = false;
        while (decoder.TryRead(out var packet))
        {
            table.Counters.FramesIn.Add();
            Volatile.Write(ref _isHandlingFrame, true);
            Volatile.Write(ref _hasReceivedFrame, true);
            await table.Sink.OnFrameAsync(connection, packet, cancellationToken).ConfigureAwait(false);
            activity.OnFrameHandled();
            Volatile.Write(ref _isHandlingFrame, false);
            hasDelivered = true;
        }

        return hasDelivered;
    }
}
