using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>
/// An exception from the transport, the log provider or a trace listener costs no message and no handler slot. A client that disconnected costs no memory.
/// </summary>
[Virtual]
public class ContainmentTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Send_is_retried_when_the_transport_throws()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.Handle(Type, (_, _) => default);
        a.Failures = 2;

        var sends = Enumerable.Range(0, 3).Select(_ => a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

        Assert.All(await cluster.Run(Task.WhenAll(sends)), result => Assert.True(result.Succeeded));
        Assert.Equal(0, a.Failures);
        Assert.True(a.Messages.Service.Counters.Retries.Value > 0);
    }

    [Fact]
    public async Task Handler_slot_is_released_when_the_log_provider_throws()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { HandlerConcurrency = 1 });
        var log = new ThrowingLog();
        b.Logger = log;
        using var handler = b.Messages.Handle(
            Type, (context, _) => context.Payload.Size == 0 ? throw new InvalidOperationException("the handler fails") : default);

        var failed = a.Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        var handled = a.Messages.SendAsync(Target.All, Type, MessagePayload.FromText("x"), cancellationToken: Token).AsTask();

        Assert.True((await cluster.Run(handled)).Succeeded);
        Assert.False((await cluster.Run(failed)).Succeeded);
        Assert.True(log.Thrown > 0);
        await cluster.RunUntil(() => b.Messages.Service.RunningHandlers == 0);
    }

    [Fact]
    public async Task Messages_behind_a_failed_one_reach_their_inline_handler_when_the_log_provider_throws()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var log = new ThrowingLog();
        b.Logger = log;
        var handled = 0;
        using var handler = b.Messages.HandleInline(
            Type, (content, _) => handled += content.IsEmpty ? throw new InvalidOperationException("the handler fails") : 1);
        a.Gathers = true; // so that all share a frame

        Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.Empty));
        Assert.True(a.Messages.TryPost(b.Id, Type, MessagePayload.FromText("x")));
        await cluster.RunUntil(() => a.Messages.Service.InFlight == 0);

        Assert.Equal((1, 1), (handled, log.Thrown));
    }

    [Fact]
    public async Task Node_goes_on_when_its_log_provider_throws()
    {
        var log = new ThrowingLog();
        await using var node = GossipNode.Create(loggerFactory: log);

        node.Logger.Log(LogLevel.Warning, default, "report", null, static (state, _) => state);

        Assert.Equal(1, log.Thrown);
    }

    [Fact]
    public async Task Request_is_answered_when_a_trace_listener_throws()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        using var handler = b.Messages.HandleRequest(Type, (_, _) => new(MessagePayload.FromText("yes")));
        using var root = new Activity("test").Start();
        var (trace, thrown) = (root.TraceId, 0);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref options) =>
            {
                if (options.Parent.TraceId == trace && options.Kind != ActivityKind.Client)
                {
                    Interlocked.Increment(ref thrown);
                    throw new InvalidOperationException("the listener fails");
                }

                return options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None; // others' tests run meanwhile
            },
        };
        ActivitySource.AddActivityListener(listener);

        var reply = await cluster.Run(a.Messages.RequestAsync(b.Id, Type, MessagePayload.Empty, cancellationToken: Token));

        Assert.Equal("yes", reply.ReadText());
        Assert.Equal(1, thrown);
    }

    [Fact]
    public async Task Disconnected_client_is_removed_from_the_known_peers()
    {
        var cluster = MessagingCluster.Of(1);
        var node = cluster.Nodes[0];
        var client = new NodeInstance(new NodeId(99), 5);
        node.Client = client;
        for (var i = 0; i < 3; i++)
        {
            Assert.True((await cluster.Run(node.Messages.SendAsync(
                Target.Node(client.Id), Type, MessagePayload.Empty, new SendOptions { Delivery = Delivery.BestEffort }, Token).AsTask())).Succeeded);
        }

        cluster.Publish();
        Assert.Equal(1, node.Messages.Service.KnownPeers);

        node.Client = null;
        cluster.Publish();
        Assert.Equal(0, node.Messages.Service.KnownPeers);
    }

    private sealed class ThrowingLog : ILogger, ILoggerFactory
    {
        public int Thrown { get; private set; }

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Thrown++;
            throw new InvalidOperationException("the log provider fails");
        }
    }
}
