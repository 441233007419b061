using System.Net;

namespace Gossip.Transport;

/// <summary>
/// The exception for a dial that a web server refused: the token is wrong, the path is unknown, or the server cannot accept more connections.
/// </summary>
internal sealed class LinkRefusedException(HttpStatusCode status, Exception? inner)
    : IOException($"The web server refused the connection with status {(int)status} ({status}).", inner)
{
    public HttpStatusCode Status => status;

    /// <summary>Whether the server refused the token.</summary>
    public bool IsTokenRefused => status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
}
