namespace Gossip.Transport;

/// <summary>The reason why a frame was not sent on a connection that had been established, and has ended without an error.</summary>
internal sealed class ConnectionClosedException() : IOException("The connection was closed.");
