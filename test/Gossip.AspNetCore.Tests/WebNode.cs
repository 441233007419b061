using System.Globalization;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>The host of one node: a web application of its own, on loopback.</summary>
internal sealed class WebNode : IAsyncDisposable
{
    public const string Token = "a-token-for-tests-0123456789";
    public const int Greeting = MessageTypeNumber.FirstUser;
    public const int Question = MessageTypeNumber.FirstUser + 1;
    public const int Copy = MessageTypeNumber.FirstUser + 2;

    private const int ManyBytes = 1024 * 1024;

    private readonly WebApplication _application;

    private WebNode(WebApplication application, string url)
    {
        _application = application;
        Url = url;
    }

    public static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public string Url { get; }

    public GossipNode Node => _application.Services.GetRequiredService<GossipNode>();

    /// <summary>Starts a node that is reached at the URL of its application, or at another that leads there.</summary>
    public static async Task<WebNode> StartAsync(
        string cluster, string? seed, Action<GossipOptions>? configure = null, string? reachedAt = null, int? port = null)
    {
        var own = port ?? FreePorts.Find(1)[0];
        var url = reachedAt ?? string.Create(CultureInfo.InvariantCulture, $"ws://127.0.0.1:{own}/gossip");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(new TestLog());
        builder.WebHost.UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{own}"));
        builder.Services.AddGossip(options =>
        {
            options.ClusterName = cluster;
            (options.Profile, options.SilenceTimeout) = (GossipProfile.Local, Awaiting.Silence);
            options.WebOnly = true;
            options.Web.Address = url;
            options.Web.Token = Token;
            if (seed is not null)
            {
                options.Seeds.Add(seed);
            }

            configure?.Invoke(options);
        });
        var application = builder.Build();
        application.MapGossip("/gossip");
        var node = application.Services.GetRequiredService<GossipNode>();
        Answer(node);
        await application.StartAsync(Cancel);
        return new WebNode(application, url);
    }

    /// <summary>Adds the handlers that all nodes of the tests have.</summary>
    public static void Answer(GossipNode node)
    {
        node.Messages.Handle(Greeting, static (_, _) => default);
        node.Messages.HandleRequest(Question, static (context, _) => ValueTask.FromResult(MessagePayload.FromText("re: " + context.ReadText())));
        node.Streams.Handle(Copy, static async (stream, token) =>
        {
            await stream.Input.CopyToAsync(stream.Output, token);
            await stream.Output.CompleteAsync();
        });
    }

    /// <summary>Sends a message, asks, and has a stream echoed.</summary>
    public static async Task TalkAsync(GossipNode from, GossipNode to)
    {
        var sent = await from.Messages.SendAsync(Target.Node(to.Id), Greeting, MessagePayload.FromText("hello"), cancellationToken: Cancel);
        Assert.True(sent.Succeeded, string.Join(", ", sent.Targets));
        var reply = await from.Messages.RequestAsync(to.Id, Question, MessagePayload.FromText("there?"), cancellationToken: Cancel);
        Assert.Equal("re: there?", reply.ReadText());

        var bytes = new byte[ManyBytes];
        new Random(1).NextBytes(bytes);
        await using var stream = await from.Streams.OpenAsync(to.Id, Copy, cancellationToken: Cancel);
        var writing = WriteAsync();
        using var back = new MemoryStream();
        await stream.Input.CopyToAsync(back, Cancel);
        await writing;
        Assert.Equal(bytes, back.ToArray());

        async Task WriteAsync()
        {
            await stream.Output.WriteAsync(bytes, Cancel);
            await stream.Output.CompleteAsync();
        }
    }

    /// <summary>Ends the node and its web server like a crash, without a leave message.</summary>
    public async Task KillAsync()
    {
        await Node.RuntimeOrNull!.DisposeAsync();
        await KillServerAsync();
    }

    public Task KillServerAsync() => _application.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true));

    /// <summary>Stops the application, and so the node.</summary>
    public Task StopAsync() => _application.StopAsync(Cancel);

    public async ValueTask DisposeAsync() => await _application.DisposeAsync();
}
