using System.Threading.Channels;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SiloMessageTests
{
    private static readonly RequestOptions Asking = new() { Timeout = Awaiting.Silence };

    internal static SendOptions Sending { get; } = new() { Timeout = Awaiting.Silence };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Messages_carry_what_grain_calls_carry()
    {
        var heard = Channel.CreateUnbounded<string>();
        await using var cluster = await SiloCluster.StartAsync(
            3,
            silo => silo.AddGossipHandler<CallingHandler>().Services.AddSingleton(heard),
            static options => options.Tags.Add("web"),
            static client => client.Configure<GossipClusteringOptions>(static options => options.Tags.Add("web")));
        var nodes = cluster.Test.Silos.Select(cluster.Service<GossipNode>).Append(cluster.Client.ServiceProvider.GetRequiredService<GossipNode>()).ToArray();
        var (first, client) = (nodes[0], nodes[^1]);
        await cluster.AwaitActiveAsync(3);
        await Awaiting.UntilAsync(
            () => nodes.All(static node => node.View.WithMetadata("orleans.silo").Count() == 3 && !node.View.WithMetadata(IMessageHost.PausedKey).Any()));
        var (grain, message) = (cluster.Client.GetGrain<IResultGrain>(0), new Carrying<IEchoGrain>(cluster.Client.GetGrain<IEchoGrain>(7)));

        RequestContext.Set("payment", Payment.Sample);
        var (result, sender) = await grain.SendAsync(message);
        await ExpectAsync(result, $"7, ann/12/paid, {sender}");
        Assert.True(client.Messages.TryPost(first.Id, message));
        Assert.Equal("7, ann/12/paid, ", await heard.NextAsync());
        RequestContext.Set("token", new string('x', 5000));
        await ExpectAsync(await client.Messages.SendAsync(Target.Tag("web").IncludingSelf(), message, Sending, Token), "7, ann/12/paid, ");
        RequestContext.Clear();
        var unreadable = Sending with { Headers = new Dictionary<string, string> { ["orleans.request-context"] = "AAAA" } };
        var refused = await client.Messages.SendAsync(Target.All, message, unreadable, Token);
        Assert.Equal([SendOutcome.Failed], refused.Targets.Select(static target => target.Outcome).Distinct());
        Assert.Contains("RequestContext", $"{refused}", StringComparison.Ordinal);
        Assert.Equal([grain], (await first.Store.SetAsync<List<object>>("grains", [grain], Token))!.Read<List<object>>());

        first.Messages.HandleRequest<Payment, Payment>(static (payment, _, _) => new(payment));
        var replies = await client.Messages.RequestEachAsync<Payment, Payment>(Target.All, Payment.Sample, Asking, Token).ToListAsync(Token);
        replies = await grain.ReturnAsync(replies);
        Assert.Equal(Payment.Sample, Assert.Single(replies, static each => each.Succeeded).Reply);
        Assert.Equal(2, replies.Count(static each => each.Error is NoHandlerException));

        client.Messages.Handle<Payment>(Hear);
        await client.Topics.SubscribeAsync<Payment>("paid", Hear, new() { Timeout = Awaiting.Silence }, Token);
        var published = await first.Topics.PublishAsync("paid", Payment.Sample, Sending, Token);
        Assert.True((await nodes[1].Messages.SendAsync(Target.Clients, Payment.Sample, Sending, Token)).Succeeded);
        Assert.Equal(("ann/12/paid", "ann/12/paid"), (await heard.NextAsync(), await heard.NextAsync()));

        await first.Store.SetAsync("paid", Payment.Sample, Token);
        var change = new StoreChange("paid", await client.Store.GetAsync("paid", Token), 1, HasGap: false);
        var holder = new LockHolder("job", first.View.Local.Instance, "here", 7, IsShared: true);
        Assert.Equal(Payment.Sample, (await grain.ReturnAsync(change)).Entry!.Read<Payment>());
        Assert.Equal($"{published}", $"{await grain.ReturnAsync(published)}");
        Assert.Equal(holder, await grain.ReturnAsync<object>(holder));
        Assert.Equal(SendOutcome.Left, await grain.ReturnAsync(SendOutcome.Left));
        Assert.True((await grain.ReturnAsync(SendResult.WithoutSender)).SkippedSender);

        ValueTask Hear(Payment payment, MessageContext context, CancellationToken token) => heard.Writer.WriteAsync($"{payment}", token);

        async Task ExpectAsync(SendResult sent, string expected)
        {
            Assert.True(sent is { Succeeded: true, Targets.Length: 3 }, $"{sent}");
            Assert.Equal([expected, expected, expected], [await heard.NextAsync(), await heard.NextAsync(), await heard.NextAsync()]);
        }
    }

    [Fact]
    public async Task Handlers_run_only_while_the_silo_is_active()
    {
        await using var cluster = await SiloCluster.StartAloneAsync(static silo => silo.Services
            .Configure<GossipClusteringOptions>(static options => options.StopTimeout = Awaiting.Silence)
            .AddSingleton<StatusProbe>()
            .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static services => services.GetRequiredService<StatusProbe>()));
        var probe = cluster.Service<StatusProbe>(cluster.Test.Silos[0]);
        Assert.Equal(SiloStatus.Active, await probe.Early!);

        var running = probe.AskAsync(waits: true);
        await probe.Entered.Task.InTime();
        var stopping = cluster.Test.Silos[0].StopSiloAsync(Token);
        await Awaiting.UntilAsync(async () => await Record.ExceptionAsync(() => probe.AskAsync(waits: false)) is RequestRefusedException);
        Assert.True(probe.IsPaused);
        probe.Released.SetResult();

        Assert.Equal(SiloStatus.Active, await running);
        await stopping;
    }

    private sealed class CallingHandler(Channel<string> heard) : IMessageHandler<Carrying<IEchoGrain>>
    {
        public async ValueTask HandleAsync(Carrying<IEchoGrain> message, MessageContext context, CancellationToken cancellationToken) =>
            await heard.Writer.WriteAsync($"{await message.Value.EchoAsync(7)}, {RequestContext.Get("payment")}, {context.GetSenderSilo()}", cancellationToken);
    }

    /// <summary>Asks its own silo for the status that a handler sees, the first time before the silo has joined.</summary>
    private sealed class StatusProbe(GossipNode node, ISiloStatusOracle silo) : ILifecycleParticipant<ISiloLifecycle>
    {
        public Task<SiloStatus>? Early { get; private set; }

        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsPaused => node.View.Local.Metadata.ContainsKey(IMessageHost.PausedKey);

        public Task<SiloStatus> AskAsync(bool waits) => node.Messages.RequestAsync<bool, SiloStatus>(Target.All.IncludingSelf(), waits, Asking);

        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(StatusProbe), ServiceLifecycleStage.RuntimeInitialize, _ =>
        {
            Assert.True(IsPaused);
            node.Messages.HandleRequest<bool, SiloStatus>(async (waits, _, _) =>
            {
                await (waits && Entered.TrySetResult() ? Released.Task : Task.CompletedTask);
                return silo.CurrentStatus;
            });
            Early = AskAsync(waits: false);
            return Task.CompletedTask;
        });
    }
}

public interface IResultGrain : IGrainWithIntegerKey
{
    Task<(SendResult Result, SiloAddress Sender)> SendAsync(Carrying<IEchoGrain> message);

    Task<T> ReturnAsync<T>(T value);
}

public sealed class ResultGrain(IGossipMessaging messages, ILocalSiloDetails silo) : Grain, IResultGrain
{
    public async Task<(SendResult Result, SiloAddress Sender)> SendAsync(Carrying<IEchoGrain> message) =>
        (await messages.SendAsync(Target.Tag("web").IncludingSelf(), message, SiloMessageTests.Sending), silo.SiloAddress);

    public Task<T> ReturnAsync<T>(T value) => Task.FromResult(value);
}
