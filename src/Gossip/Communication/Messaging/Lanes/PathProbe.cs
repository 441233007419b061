namespace Gossip.Messaging;

/// <summary>
/// The steps by which two nodes move their lanes to another path, direct or relayed. As in QUIC (RFC 9000 §8.2), only a round trip proves a path, because a
/// link can fail in one direction.
/// </summary>
internal enum PathProbe
{
    None = 0,

    /// <summary>Asks for a <see cref="Response"/> on the same path.</summary>
    Challenge = 1,

    Response = 2,

    /// <summary>The sender has moved to this path, and needs its acknowledgements there.</summary>
    Switch = 3,
}
