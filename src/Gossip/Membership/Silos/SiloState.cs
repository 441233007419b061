namespace Gossip.Silos;

/// <summary>
/// Whether a silo serves the application's messages. <see cref="SiloStateRule"/> decides it, and <see cref="RoutingState"/> says what follows.
/// </summary>
internal enum SiloState : byte
{
    /// <summary>The silo keeps messages for later.</summary>
    Starting,

    /// <summary>The silo handles messages, or is about to.</summary>
    Serving,

    /// <summary>The silo is shutting down, or has left. It refuses messages.</summary>
    Stopping,

    /// <summary>Orleans has declared the silo dead.</summary>
    Gone,
}
