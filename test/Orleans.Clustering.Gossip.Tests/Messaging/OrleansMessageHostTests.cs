using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Shop;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The context and the trace of a message. A grain call is the control.</summary>
[Real]
public sealed class OrleansMessageHostTests
{
    private const int Type = 300;

    private static readonly Target Silos = Target.All.IncludingSelf();

    private readonly Channel<string> _seen = Channel.CreateUnbounded<string>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Context_arrives_whole_or_the_call_fails()
    {
        await using var cluster = await SiloCluster.StartAloneAsync(static _ => { });
        var grain = cluster.Client.GetGrain<IAmbientGrain>(0);
        var (silo, client) = await ServeAsync(cluster, () => grain.GetAsync("token"));

        RequestContext.Set("token", new string('x', 96 << 10));
        await AssertEachCallThrowsAsync<MessageTooLargeException>(client, silo);

        RequestContext.Set("token", "kept");
        RequestContext.Set("local", new Unserializable());
        await AssertEachCallThrowsAsync<PayloadException>(client, silo);

        RequestContext.Clear();
        foreach (var length in (int[])[1500, 3000, 95 << 10])
        {
            var token = new Random(length).GetHexString(length);
            RequestContext.Set("token", token);
            Assert.Equal(token, await grain.GetAsync("token"));
            await AssertEachCallSeesAsync(token, client, silo);
        }
    }

    [Fact]
    public async Task Trace_continues_through_a_handler_with_either_source()
    {
        using var warnings = new Warnings();
        await using var cluster = await SiloCluster.StartAloneAsync(
            silo => silo.AddActivityPropagation().Services.AddSingleton<ILoggerProvider>(warnings), static client => client.AddActivityPropagation());
        var grain = cluster.Client.GetGrain<IAmbientGrain>(0);
        var (silo, client) = await ServeAsync(cluster, grain.GetTraceAsync);
        using var page = new Activity("page").AddBaggage("shop", "7").Start();
        var expected = $"{page.TraceId} 7";
        ConcurrentQueue<Activity> spans = [];

        using var ofOrleans = Listen("Microsoft.Orleans.Application", page, spans);
        Assert.Equal(expected, await grain.GetTraceAsync());
        foreach (var length in (int[])[0, 3000, 64 << 10])
        {
            RequestContext.Clear();
            if (length > 0)
            {
                RequestContext.Set("token", new string('x', length));
            }

            await AssertEachCallSeesAsync(expected, client, silo);
        }

        Assert.Empty(spans.Select(static span => span.ParentSpanId).Except(spans.Append(page).Select(static span => span.SpanId)));

        spans.Clear();
        using var ofGossip = Listen("Gossip", page, spans);
        await AssertEachCallSeesAsync(expected, client, silo);
        Assert.Equal(["Gossip"], spans.Where(static span => span.OperationName == "gossip.handle").Select(static span => span.Source.Name).Distinct());
        Assert.False(silo.Messages.Service.Hosted.Host!.HasFilters); // the filters for traces are Orleans' own
    }

    /// <summary>Samples only one trace, because other tests run in this process.</summary>
    private static ActivityListener Listen(string name, Activity root, ConcurrentQueue<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == name,
            Sample = (ref options) => options.Parent.TraceId == root.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static IEnumerable<Func<Task>> CallsOf(GossipNode client, GossipNode silo)
    {
        var payload = MessagePayload.Empty;
        yield return () => Task.FromResult(client.Messages.TryPost(silo.Id, Type, payload));
        foreach (var sender in (GossipNode[])[client, silo])
        {
            yield return () => sender.Messages.SendAsync(Silos, Type, payload, null, Token).AsTask();
            yield return () => sender.Messages.SendAsync(Silos, Type, payload, new() { Delivery = Delivery.BestEffort }, Token).AsTask();
            yield return () => sender.Messages.RequestAsync(Silos, Type, payload, null, Token);
            yield return () => sender.Topics.PublishAsync("news", Type, payload, null, Token).AsTask();
            yield return () => GatherAsync(sender);
        }

        async Task GatherAsync(GossipNode sender)
        {
            var reply = await sender.Messages.RequestEachAsync(Silos, Type, payload, null, Token).SingleAsync(Token);
            if (reply.Error is { } error)
            {
                throw error;
            }
        }
    }

    private static async Task AssertEachCallThrowsAsync<TException>(GossipNode client, GossipNode silo)
        where TException : Exception
    {
        foreach (var call in CallsOf(client, silo))
        {
            var error = await Assert.ThrowsAsync<TException>(call);
            Assert.Contains("RequestContext", error.Message, StringComparison.Ordinal);
        }
    }

    private async Task AssertEachCallSeesAsync(string expected, GossipNode client, GossipNode silo)
    {
        foreach (var call in CallsOf(client, silo))
        {
            await call();
            Assert.Equal(expected, await _seen.NextAsync());
        }
    }

    private async Task<(GossipNode Silo, GossipNode Client)> ServeAsync(SiloCluster cluster, Func<Task<string>> look)
    {
        var silo = cluster.Service<GossipNode>(cluster.Test.Silos[0]);
        var client = cluster.Client.ServiceProvider.GetRequiredService<GossipNode>();
        silo.Messages.Handle(Type, HandleAsync);
        silo.Messages.HandleRequest(Type, async (context, token) =>
        {
            await HandleAsync(context, token);
            return MessagePayload.Empty;
        });
        await silo.Topics.SubscribeAsync("news", HandleAsync, null, Token);
        await Awaiting.UntilAsync(async () => !(await client.Topics.PublishAsync("news", Type, MessagePayload.Empty, null, Token)).Targets.IsEmpty);
        await _seen.NextAsync();
        return (silo, client);

        async ValueTask HandleAsync(MessageContext context, CancellationToken token) => await _seen.Writer.WriteAsync(await look(), token);
    }

    private sealed class Unserializable;
}
