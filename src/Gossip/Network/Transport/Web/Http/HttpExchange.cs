using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Sends the requests of an HTTP session to the URL of its peer.</summary>
internal sealed class HttpExchange(HttpMessageInvoker client, Uri url, string? token, TimeProvider time)
{
    /// <summary>Sends a segment and returns the segment in the answer.</summary>
    /// <exception cref="LinkRefusedException">The server answered with a status other than 200.</exception>
    /// <exception cref="SocketException">Nothing listens at the URL.</exception>
    /// <exception cref="IOException">The request or its answer was lost.</exception>
    /// <exception cref="InvalidDataException">The server is not a gossip node.</exception>
    public async Task<HttpSegment> SendAsync(HttpSegment segment, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(HttpTiming.RequestTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            using var request =
                new HttpRequestMessage(HttpMethod.Post, url) { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionOrLower };
            request.Content = new ByteArrayContent(segment.ToArray()); // a copy, because the HTTP client may still read it after the answer has arrived
            request.Content.Headers.ContentType = new MediaTypeHeaderValue(HttpSegment.MediaType);
            request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
            using var response = await client.SendAsync(request, linked.Token).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                throw new LinkRefusedException(response.StatusCode, null);
            }

            return HttpSegment.TryRead(await ReadAsync(response.Content, linked.Token).ConfigureAwait(false), out var answer) && answer.Kind == segment.Kind
                && (answer.Session == segment.Session || segment.Kind == HttpSegmentKind.Open)
                ? answer
                : throw new InvalidDataException($"The server at {url} is not a gossip node.");
        }
        catch (HttpRequestException error)
        {
            // Unwrap the SocketException, which callers use to recognise a refused connection: a sign that the peer is down.
            throw error.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused } refused
                ? refused
                : new IOException(UntrustedText.Clean(error.Message), UntrustedText.SafeOrNull(error)); // the message can quote the server's answer
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"The server at {url} did not answer within {HttpTiming.RequestTimeout}.", error);
        }
    }

    /// <summary>Reads an answer. It never reads more than the largest valid segment.</summary>
    private static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContent content, CancellationToken cancellationToken)
    {
        using var body = await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var header = new byte[HttpSegment.HeaderSize];
        if (await body.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false) < header.Length
            || !HttpSegment.TryReadHeader(header, out _, out var length))
        {
            return default;
        }

        var bytes = new byte[header.Length + length];
        header.CopyTo(bytes, 0);
        await body.ReadExactlyAsync(bytes.AsMemory(header.Length), cancellationToken).ConfigureAwait(false);
        return bytes;
    }
}
