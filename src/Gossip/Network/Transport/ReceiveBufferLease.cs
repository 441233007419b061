using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Keeps the buffer of one connection within the <see cref="ReceiveBudget"/>. The initial buffer is free, so small frames never wait.</summary>
internal sealed class ReceiveBufferLease(ReceiveBudget budget, Scheduler scheduler)
{
    private readonly ReceiveBudget.Reservation _reservation = new();
    private volatile bool _isWaiting;

    public bool IsWaiting => _isWaiting;

    /// <summary>Whether this connection has room that another one waits for.</summary>
    public bool IsInTheWay => _reservation.Bytes > 0 && budget.HasWaiting;

    /// <summary>Reserves what the decoder's next read needs. Returns false if the connection must wait with <see cref="WaitAsync"/>.</summary>
    /// <param name="decoder">The connection's decoder.</param>
    /// <param name="hasEndedFrame">Whether the last read has completed a frame. Other connections then get their turn.</param>
    /// <param name="isUnauthenticated">Whether the peer has yet to deliver a frame.</param>
    public bool TryReserve(FrameDecoder decoder, bool hasEndedFrame, bool isUnauthenticated)
    {
        var mustYield = hasEndedFrame && IsInTheWay;
        if (!mustYield && TryResize(decoder.WantedCapacity, isUnauthenticated))
        {
            return true;
        }

        decoder.Shrink();
        TryResize(decoder.Capacity, isUnauthenticated);
        return TryResize(decoder.WantedCapacity, isUnauthenticated);
    }

    public async Task WaitAsync(FrameDecoder decoder, bool isUnauthenticated, CancellationToken cancellationToken)
    {
        _isWaiting = true;
        var granted = budget.GrowAsync(_reservation, decoder.WantedCapacity, isUnauthenticated);
        await Strand.Current(scheduler).Resume(granted, cancellationToken).ConfigureAwait(false);
        _isWaiting = false;
    }

    public void Release() => budget.Release(_reservation);

    private bool TryResize(int capacity, bool isUnauthenticated)
    {
        var bytes = capacity > FrameDecoder.InitialSize ? capacity : 0;
        return bytes == _reservation.Bytes || budget.TryResize(_reservation, bytes, isUnauthenticated);
    }
}
