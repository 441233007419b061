using System.Net;

namespace Gossip.Transport;

/// <summary>The answer to a request of an HTTP session: either a segment, or an error status with its reason.</summary>
internal readonly record struct HttpAnswer(HttpStatusCode Status, ReadOnlyMemory<byte> Body, string Reason)
{
    public const string NoRoomMessage = "The gossip node is not running, or has reached its connection limit.";

    /// <summary>
    /// The answer to a request for a session that has ended or never existed. Both cases get the same answer, so guessing session ids reveals
    /// nothing.
    /// </summary>
    public static HttpAnswer NoSession { get; } = Error(HttpStatusCode.Gone, "The session does not exist, or has ended. Open another one.");

    public static HttpAnswer Ok(in HttpSegment segment) => new(HttpStatusCode.OK, segment.ToArray(), "");

    public static HttpAnswer Error(HttpStatusCode status, string reason) => new(status, default, reason);
}
