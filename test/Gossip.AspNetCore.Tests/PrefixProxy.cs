using System.Globalization;
using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Samples;

namespace Gossip.AspNetCore.Tests;

/// <summary>
/// A reverse proxy that passes on what comes below a prefix, without the prefix: whole requests and answers, and WebSockets if it knows them.
/// </summary>
internal sealed class PrefixProxy : IAsyncDisposable
{
    private const int BufferSize = 16 * 1024;
    private readonly WebApplication _application;
    private readonly bool _knowsWebSockets;
    private readonly HttpClient _client = new();
    private int _passed;

    private PrefixProxy(WebApplication application, string url, bool knowsWebSockets)
    {
        _application = application;
        _knowsWebSockets = knowsWebSockets;
        Url = url;
    }

    public string Url { get; }

    public int Passed => Volatile.Read(ref _passed);

    public static async Task<PrefixProxy> StartAsync(string prefix, int target, bool knowsWebSockets = true)
    {
        var port = FreePorts.Find(1)[0];
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));
        var application = builder.Build();
        var proxy = new PrefixProxy(application, string.Create(CultureInfo.InvariantCulture, $"ws://127.0.0.1:{port}"), knowsWebSockets);
        application.UseWebSockets();
        application.Map(prefix, inner => inner.Run(context => proxy.PassAsync(context, target)));
        await application.StartAsync(WebNode.Cancel);
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync(new CancellationToken(canceled: true));
        await _application.DisposeAsync();
        _client.Dispose();
    }

    private async Task PassAsync(HttpContext context, int target)
    {
        Interlocked.Increment(ref _passed);
        if (_knowsWebSockets && context.WebSockets.IsWebSocketRequest)
        {
            await PassSocketAsync(context, target);
        }
        else
        {
            await PassRequestAsync(context, target);
        }
    }

    private async Task PassRequestAsync(HttpContext context, int target)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        using var request = new HttpRequestMessage(
            new HttpMethod(context.Request.Method),
            string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{target}{context.Request.Path}"));
        request.Content = new ByteArrayContent(body.ToArray());
        request.Headers.TryAddWithoutValidation("Authorization", context.Request.Headers.Authorization.ToString());
        using var response = await _client.SendAsync(request, context.RequestAborted);
        context.Response.StatusCode = (int)response.StatusCode;
        await context.Response.Body.WriteAsync(await response.Content.ReadAsByteArrayAsync(context.RequestAborted), context.RequestAborted);
    }

    private static async Task PassSocketAsync(HttpContext context, int target)
    {
        using var outer = new ClientWebSocket();
        outer.Options.SetRequestHeader("Authorization", context.Request.Headers.Authorization);
        await outer.ConnectAsync(
            new Uri(string.Create(CultureInfo.InvariantCulture, $"ws://127.0.0.1:{target}{context.Request.Path}")),
            context.RequestAborted);
        using var inner = await context.WebSockets.AcceptWebSocketAsync();
        await Task.WhenAll(PumpAsync(inner, outer), PumpAsync(outer, inner));
    }

    private static async Task PumpAsync(WebSocket from, WebSocket to)
    {
        var buffer = new byte[BufferSize];
        try
        {
            while (true)
            {
                var received = await from.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close)
                {
                    await to.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
                    return;
                }

                await to.SendAsync(buffer.AsMemory(0, received.Count), received.MessageType, received.EndOfMessage, CancellationToken.None);
            }
        }
        catch (WebSocketException)
        {
            to.Abort();
        }
    }
}
