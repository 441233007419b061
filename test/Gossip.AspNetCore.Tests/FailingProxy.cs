using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests;

/// <summary>A reverse proxy for GET requests that passes answers on as they come, and that can fail as real proxies do.</summary>
internal sealed class FailingProxy(WebApplication application, string target) : IAsyncDisposable
{
    private readonly HttpClient _client = new();
    private volatile bool _isDown;
    private int _generation;
    private int _refused;

    public string Url => application.Urls.First();

    /// <summary>Whether it ends running answers, and answers new requests with 502.</summary>
    public bool IsDown { get => _isDown; set => _isDown = value; }

    /// <summary>The number of answers with 502.</summary>
    public int Refused => Volatile.Read(ref _refused);

    public static async Task<FailingProxy> StartAsync(string target)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var application = builder.Build();
        var proxy = new FailingProxy(application, target);
        application.Run(proxy.PassAsync);
        await application.StartAsync(WebNode.Cancel);
        return proxy;
    }

    /// <summary>Drops the rest of all running answers, and keeps their connections open.</summary>
    public void Silence() => Interlocked.Increment(ref _generation);

    public async ValueTask DisposeAsync()
    {
        await application.StopAsync(new CancellationToken(canceled: true));
        await application.DisposeAsync();
        _client.Dispose();
    }

    private async Task PassAsync(HttpContext context)
    {
        if (IsDown)
        {
            Interlocked.Increment(ref _refused);
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
            return;
        }

        var (generation, buffer) = (Volatile.Read(ref _generation), new byte[64 * 1024]);
        using var response = await _client.GetAsync(target + context.Request.Path, HttpCompletionOption.ResponseHeadersRead, context.RequestAborted);
        context.Response.ContentType = response.Content.Headers.ContentType?.ToString();
        await using var body = await response.Content.ReadAsStreamAsync(context.RequestAborted);
        while (await body.ReadAsync(buffer, context.RequestAborted) is > 0 and var length && !IsDown)
        {
            if (generation == Volatile.Read(ref _generation))
            {
                await context.Response.Body.WriteAsync(buffer.AsMemory(0, length), context.RequestAborted);
            }
        }
    }
}
