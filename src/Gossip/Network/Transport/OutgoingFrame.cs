namespace Gossip.Transport;

/// <summary>Encrypts a packet into the buffer from which it is sent.</summary>
internal interface IFrameSeal
{
    /// <summary>The number of bytes that sealing adds.</summary>
    int Overhead { get; }

    void Seal(ReadOnlySpan<byte> packet, Span<byte> destination);
}

/// <summary>A packet on its way into the queue of a connection.</summary>
internal readonly ref struct OutgoingFrame(ReadOnlySpan<byte> packet)
{
    private readonly ReadOnlySpan<byte> _packet = packet;

    /// <summary>Whether the frame starts no write. Its sender calls <c>Flush</c> afterwards, so that several frames share one.</summary>
    public bool AwaitsFlush { get; init; }

    /// <summary>
    /// Whether the frame must fit the share of the queue for bulk data, so that urgent frames never wait behind more than that. If it is refused,
    /// <see cref="ITransportSink.OnSendSpaceAvailable"/> is called later, unless the connection has ended.
    /// </summary>
    public bool IsBulk { get; init; }

    /// <summary>Null if the packet is sent as it is.</summary>
    public IFrameSeal? Seal { get; init; }

    public int Size => _packet.Length + (Seal?.Overhead ?? 0);

    public void WriteTo(Span<byte> destination)
    {
        if (Seal is null)
        {
            _packet.CopyTo(destination);
        }
        else
        {
            Seal.Seal(_packet, destination);
        }
    }

    /// <summary>Gets the bytes to send, for a connection that has no buffer to write them into.</summary>
    public ReadOnlySpan<byte> ToBytes()
    {
        if (Seal is null)
        {
            return _packet;
        }

        var bytes = new byte[Size];
        WriteTo(bytes);
        return bytes;
    }
}
