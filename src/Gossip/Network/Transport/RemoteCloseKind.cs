namespace Gossip.Transport;

/// <summary>How the other side has ended a connection.</summary>
internal enum RemoteCloseKind
{
    /// <summary>The connection is open, or has ended for another reason.</summary>
    None,

    /// <summary>Its socket was closed (FIN).</summary>
    Closed,

    /// <summary>The connection was reset (RST), which a firewall can do too.</summary>
    Reset,
}
