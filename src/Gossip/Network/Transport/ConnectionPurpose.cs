namespace Gossip.Transport;

/// <summary>What this node has a connection for.</summary>
internal enum ConnectionPurpose
{
    /// <summary>Any frames to its peer.</summary>
    Shared,

    /// <summary>See <see cref="ITransport.GetBypass"/>.</summary>
    Bypass,

    /// <summary>See <see cref="ITransport.DialPrivate"/>.</summary>
    Private,

    /// <summary>Shows whether the peer of a silent connection answers on a new one. See <see cref="SilenceRule"/>.</summary>
    Trial,
}
