using System.IO.Pipelines;
using System.Net;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.AspNetCore.Tests;

/// <summary>
/// A simulated path between a client and the HTTP sessions of a server. It loses requests and replies, repeats requests, and returns errors as proxies do.
/// </summary>
internal sealed class BadWay(HttpSessions sessions, int seed, double trouble) : HttpMessageHandler
{
    private static readonly HttpStatusCode[] Proxies =
        [HttpStatusCode.BadGateway, HttpStatusCode.ServiceUnavailable, HttpStatusCode.GatewayTimeout, HttpStatusCode.TooManyRequests];
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private int _troubles;
    private int _answers;

    /// <summary>How often something went wrong.</summary>
    public int Troubles => Volatile.Read(ref _troubles);

    /// <summary>How many requests the server has answered.</summary>
    public int Answers => Volatile.Read(ref _answers);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var body = await request.Content!.ReadAsByteArrayAsync(cancellationToken);
        switch (NextTrouble())
        {
            case 0:
                throw new HttpRequestException("The request was lost.");
            case 1:
                return new HttpResponseMessage(Proxies[body.Length % Proxies.Length]);
            case 2:
                await AnswerAsync(body, cancellationToken);
                throw new HttpRequestException("The answer was lost.");
            case 3:
                _ = AnswerAsync(body, CancellationToken.None); // it comes again, before, with or after the first one
                break;
            default:
                break;
        }

        return await AnswerAsync(body, cancellationToken);
    }

    private int? NextTrouble()
    {
        lock (_gate)
        {
            if (_random.NextDouble() >= trouble)
            {
                return null;
            }

            _troubles++;
            return _random.Next(4);
        }
    }

    private async Task<HttpResponseMessage> AnswerAsync(byte[] body, CancellationToken cancellationToken)
    {
        var answer = await sessions.AnswerAsync(PipeReader.Create(new MemoryStream(body)), NodeEndpoint.NotListening, cancellationToken);
        Interlocked.Increment(ref _answers);
        return new HttpResponseMessage(answer.Status) { Content = new ReadOnlyMemoryContent(answer.Body) };
    }
}
