using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The HTTP sessions of a node. The node treats each session as an incoming connection (a link), so its connection limit applies to sessions, too. A
/// session ends when its link ends.
/// </summary>
/// <param name="hasRoom">Whether the node accepts another link.</param>
/// <param name="accept">Passes a link to the node. The task completes when the link ends.</param>
/// <param name="time">The clock for all timeouts.</param>
internal sealed class HttpSessions(Func<bool> hasRoom, Func<IByteLink, Task> accept, TimeProvider time)
{
    private static readonly HttpAnswer Malformed = HttpAnswer.Error(
        HttpStatusCode.BadRequest, "The request does not come from a gossip node, or comes from a newer version.");

    private readonly ConcurrentDictionary<Bits128, HttpSession> _sessions = new();

    public int Count => _sessions.Count;

    /// <summary>Reads a request and answers it. If the session is unknown, only the fixed-size header of the segment is read.</summary>
    public async Task<HttpAnswer> AnswerAsync(PipeReader body, NodeEndpoint source, CancellationToken cancellationToken)
    {
        HttpSegment request;
        HttpSession? session;
        using (var timeout = new CancellationTokenSource(HttpTiming.HoldTimeout, time))
        using (var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken))
        {
            try
            {
                if (await ReadAsync(body, HttpSegment.HeaderSize, linked.Token).ConfigureAwait(false) is not { } header
                    || !HttpSegment.TryReadHeader(header, out request, out var length))
                {
                    return Malformed;
                }

                if (!_sessions.TryGetValue(request.Session, out session))
                {
                    return request.Kind == HttpSegmentKind.Open ? Open(source) : HttpAnswer.NoSession;
                }

                if (await ReadAsync(body, length, linked.Token).ConfigureAwait(false) is not { } payload)
                {
                    return Malformed;
                }

                request = request with { Payload = payload };
            }
            catch (OperationCanceledException)
            {
                return HttpAnswer.Error(HttpStatusCode.RequestTimeout, $"The request body did not arrive in full within {HttpTiming.HoldTimeout}.");
            }
        }

        return await session.AnswerAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private HttpAnswer Open(NodeEndpoint source)
    {
        if (!hasRoom())
        {
            return HttpAnswer.Error(HttpStatusCode.ServiceUnavailable, HttpAnswer.NoRoomMessage);
        }

        var session = new HttpSession(Bits128.Read(RandomNumberGenerator.GetBytes(16)), source, time);
        _sessions[session.Id] = session;
        _ = RunAsync(session);
        return HttpAnswer.Ok(new HttpSegment(HttpSegmentKind.Open, session.Id));
    }

    private async Task RunAsync(HttpSession session)
    {
        try
        {
            await accept(session).ConfigureAwait(false);
        }
        finally
        {
            session.Dispose();
            _sessions.TryRemove(session.Id, out _);
        }
    }

    /// <summary>
    /// Reads exactly <paramref name="count"/> bytes, or returns null if the body is shorter. The array is allocated only after the bytes have
    /// arrived, so a request cannot consume memory just by announcing a large length.
    /// </summary>
    private static async Task<byte[]?> ReadAsync(PipeReader body, int count, CancellationToken cancellationToken)
    {
        if (count == 0)
        {
            return [];
        }

        var read = await body.ReadAtLeastAsync(count, cancellationToken).ConfigureAwait(false);
        if (read.Buffer.Length < count)
        {
            return null;
        }

        var slice = read.Buffer.Slice(0, count);
        var bytes = slice.ToArray();
        body.AdvanceTo(slice.End);
        return bytes;
    }
}
