namespace Gossip.Transport;

/// <summary>
/// Tracks the offsets of the bytes that one side of an HTTP session has sent. Bytes that the peer has not acknowledged are sent again. The end of the
/// stream takes one offset after the last byte, and is acknowledged like a byte (as FIN is in TCP, RFC 9293 §3.4).
/// </summary>
internal sealed class SendSequence
{
    /// <summary>The first offset that the peer has not acknowledged.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The offset of the next byte to send.</summary>
    public long Next { get; private set; }

    public bool IsEnded { get; private set; }

    /// <summary>Whether the peer has acknowledged everything.</summary>
    public bool IsAcknowledged => Acknowledged == Next;

    /// <summary>The number of bytes that the peer has not acknowledged.</summary>
    public int Unacknowledged => (int)(Next - Acknowledged) - (IsEnded && !IsAcknowledged ? 1 : 0);

    public void Add(int count)
    {
        if (IsEnded)
        {
            throw new InvalidOperationException("The sending direction has ended.");
        }

        Next += count;
    }

    public void End()
    {
        if (!IsEnded)
        {
            Next++;
            IsEnded = true;
        }
    }

    /// <summary>Processes an acknowledgement. An outdated one changes nothing.</summary>
    /// <returns>False if it acknowledges bytes that were never sent. In that case the state is unchanged.</returns>
    public bool TryAcknowledge(long offset)
    {
        if (offset < 0 || offset > Next)
        {
            return false;
        }

        Acknowledged = Math.Max(Acknowledged, offset);
        return true;
    }
}
