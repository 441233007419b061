using Gossip.Tests.Node;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>A client ends its subscriptions while its proxy has a backlog for it.</summary>
[Virtual]
public sealed class StoppingClientTests
{
    private const int Jobs = 300;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("workers", true)]
    [InlineData("workers", false)]
    [InlineData(null, true)]
    [InlineData(null, false)]
    public async Task Publication_that_the_client_did_not_handle_has_a_certain_outcome(string? group, bool disposesFirst)
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster);
        var worker = new Worker();
        var subscription = await client.Topics.SubscribeAsync<int>("jobs", worker.HandleAsync, new() { QueueGroup = group }, Token);

        var publishing = Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => proxy.Topics.PublishAsync("jobs", job, null, Token).AsTask()));
        await worker.Begun;
        if (disposesFirst)
        {
            await subscription.DisposeAsync();
        }

        await client.StopAsync(Token);
        var outcomes = (await publishing).Select(static result => Assert.Single(result.Targets).Outcome).ToArray();

        Assert.InRange(worker.Handled, 1, Jobs - 1);
        Assert.Equal(worker.Handled, outcomes.Count(static outcome => outcome == SendOutcome.Handled));
        Assert.Equal([disposesFirst ? SendOutcome.NoHandler : SendOutcome.Refused], outcomes.Except([SendOutcome.Handled]));
    }

    [Theory]
    [InlineData(20, SendOutcome.Handled)]
    [InlineData(Jobs, SendOutcome.Refused)]
    public async Task Stopping_client_handles_only_a_short_backlog(int jobs, SendOutcome lastOutcome)
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster, hasGrace: true);
        var worker = new Worker();
        await client.Topics.SubscribeAsync<int>("jobs", HandleSlowlyAsync, new() { QueueGroup = "workers" }, Token);

        var publishing = Task.WhenAll(Enumerable.Range(0, jobs).Select(job => proxy.Topics.PublishAsync("jobs", job, null, Token).AsTask()));
        await worker.Begun;
        await client.StopAsync(Token);
        var outcomes = (await publishing).Select(static result => Assert.Single(result.Targets).Outcome).ToArray();

        Assert.Equal(lastOutcome, outcomes[^1]);
        Assert.Equal(jobs - worker.Handled, outcomes.Count(static outcome => outcome == SendOutcome.Refused));

        async ValueTask HandleSlowlyAsync(int job, MessageContext context, CancellationToken token)
        {
            await worker.HandleAsync(job, context, token);
            await Task.Delay(TimeSpan.FromMilliseconds(1), client.Time, token);
        }
    }

    [Fact]
    public async Task Stopping_member_does_not_redirect_a_stopping_client()
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster, hasGrace: true);
        var otherClient = await cluster.AddAsync(static options => options.Client = true);
        var jobTime = TimeSpan.FromMilliseconds(1);
        await client.Topics.SubscribeAsync<int>("jobs", async (_, _, token) => await Task.Delay(jobTime, client.Time, token), null, Token);
        await otherClient.Topics.SubscribeAsync<int>("news", new Worker().HandleAsync, null, Token);
        var successor = await cluster.AddAsync();
        await cluster.UntilAllAsync(node => node.View.Find(successor.Id) is { State: MemberState.Alive });
        List<NodeId> redirected = [];
        proxy.Messages.Service.Handlers.Add(TopicMessage.Redirect, MessageVerb.Message, (barrier, _) =>
        {
            redirected.Add(barrier.Sender.Id);
            return default;
        });

        var publishing = Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => proxy.Topics.PublishAsync("jobs", job, null, Token).AsTask()));
        await Task.Delay(jobTime, proxy.Time, Token);
        var stopping = client.StopAsync(Token);
        await Task.Delay(jobTime, proxy.Time, Token);
        await Task.WhenAll(proxy.StopAsync(Token), stopping, publishing);

        Assert.Contains(otherClient.Id, redirected);
        Assert.DoesNotContain(client.Id, redirected);
    }

    [Fact]
    public async Task Another_client_answers_the_requests_that_waited()
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster);
        var otherClient = await cluster.AddAsync(static options => options.Client = true);
        var (worker, otherWorker) = (new Worker(), new Worker());
        await client.Topics.HandleRequestAsync<int, int>("jobs", worker.AnswerAsync, null, Token);
        await otherClient.Topics.HandleRequestAsync<int, int>("jobs", otherWorker.AnswerAsync, null, Token);

        var replies = Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => proxy.Topics.RequestAsync<int, int>("jobs", job, null, Token)));
        await worker.Begun;
        await client.StopAsync(Token);

        Assert.Equal(Enumerable.Range(0, Jobs), await replies);
        Assert.Equal(Jobs, worker.Handled + otherWorker.Handled);
        Assert.True(otherWorker.Handled > worker.Handled);
    }

    [Fact]
    public async Task Idempotent_requests_wait_for_the_restart_of_the_only_client()
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster);
        var worker = new Worker();
        await client.Topics.HandleRequestAsync<int, int>("jobs", worker.AnswerAsync, null, Token);
        var idempotent = new RequestOptions { IsIdempotent = true };

        var replies = Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => proxy.Topics.RequestAsync<int, int>("jobs", job, idempotent, Token)));
        await worker.Begun;
        await client.StopAsync(Token);
        Assert.InRange(worker.Handled, 1, Jobs - 1);
        var restarted = await cluster.AddAsync(static options => options.Client = true);
        await restarted.Topics.HandleRequestAsync<int, int>("jobs", worker.AnswerAsync, null, Token);

        Assert.Equal(Enumerable.Range(0, Jobs), await replies);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task Running_client_that_disposes_all_subscriptions_does_not_count_as_stopping(int count)
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster);
        var worker = new Worker();
        var subscriptions = await Task.WhenAll(
            Enumerable.Range(0, count).Select(i => client.Topics.SubscribeAsync<int>($"jobs.{i}", worker.HandleAsync, null, Token)));

        var publishing = Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => proxy.Topics.PublishAsync("jobs.0", job, null, Token).AsTask()));
        await worker.Begun;
        await Task.WhenAll(subscriptions.Select(static subscription => subscription.DisposeAsync().AsTask()));
        var outcomes = (await publishing).Select(static result => Assert.Single(result.Targets).Outcome);

        Assert.Equal([SendOutcome.NoHandler], outcomes.Except([SendOutcome.Handled]));
    }

    [Fact]
    public async Task Client_that_subscribes_again_gets_publications_again()
    {
        await using var cluster = new LocalCluster();
        var (proxy, client) = await StartAsync(cluster);
        var worker = new Worker();
        var first = await client.Topics.SubscribeAsync<int>("jobs", worker.HandleAsync, null, Token);
        await first.DisposeAsync();

        await client.Topics.SubscribeAsync<int>("jobs", worker.HandleAsync, null, Token);
        await proxy.Topics.PublishAsync("jobs", 1, null, Token);

        Assert.Equal(1, worker.Handled);
    }

    /// <summary>The proxy forwards few messages at a time, so that the others wait there.</summary>
    private static async Task<(GossipNode Proxy, GossipNode Client)> StartAsync(LocalCluster cluster, bool hasGrace = false)
    {
        var proxy = await cluster.AddAsync(static options => options.Messaging.HandlerConcurrency = 4);
        if (!hasGrace)
        {
            proxy.Topics.Proxies.BacklogGrace = TimeSpan.Zero; // jobs that take no virtual time would all end within it
        }

        var client = await cluster.AddAsync(static options => options.Client = true);
        return (proxy, client);
    }

    private sealed class Worker
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Begun => _begun.Task;

        public int Handled { get; private set; }

        public async ValueTask HandleAsync(int job, MessageContext context, CancellationToken token) => await AnswerAsync(job, context, token);

        public async ValueTask<int> AnswerAsync(int job, MessageContext context, CancellationToken token)
        {
            _begun.TrySetResult();
            await Task.Yield();
            Handled++;
            return job;
        }
    }
}
