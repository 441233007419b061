using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Three voters that all stand for one election, in virtual time. Each records the jobs that it handles, and whether it led then.</summary>
[Virtual]
public sealed class LeaderTargetTests : IAsyncLifetime
{
    private const string Election = "matchmaker";

    private static readonly Target Leader = Target.Leader(Election);
    private static readonly RequestOptions Patient = new() { Timeout = TimeSpan.FromSeconds(29) };

    private readonly Node.LocalCluster _cluster = new();
    private readonly ConcurrentQueue<(int Job, bool WasLeading)> _handled = new();
    private readonly ConcurrentDictionary<GossipNode, CancellationToken> _terms = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _cluster.FormAsync(3, static options => options.Table = new() { InitialNodes = 3 });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handovers_fail_no_call_and_only_a_leader_handles(bool isHandlerPartOfTheWork)
    {
        Stand(isHandlerPartOfTheWork);
        GossipNode[] senders = [.. _cluster.Nodes, await AddWithoutTableAsync(isClient: false), await AddWithoutTableAsync(isClient: true)];
        List<Task> calls = [];

        for (var job = 0; job < 600; job++)
        {
            var sender = senders[job % senders.Length].Messages;
            calls.Add(job % 2 == 0 ? sender.RequestAsync<int, int>(Leader, job, Patient, Token) : SendAsync(sender, job));
            await Task.Delay(TimeSpan.FromMilliseconds(10), _cluster[0].Time, Token);
            if (job % 100 == 99)
            {
                (await FindLeaderAsync()).Locks.HandOver(Election);
            }
        }

        await Task.WhenAll(calls);
        Assert.Equal(Enumerable.Range(0, 600), _handled.Select(static each => each.Job).Order());
        Assert.All(_handled, static each => Assert.True(each.WasLeading));

        static async Task SendAsync(GossipMessaging sender, int job) =>
            (await sender.SendAsync(Leader, job, new SendOptions { Timeout = Patient.Timeout, Delivery = Delivery.BestEffort }, Token)).EnsureHandled();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Request_waits_for_the_successor_of_a_leader_that_ends(bool crashes)
    {
        Stand(isHandlerPartOfTheWork: false);
        var leader = await FindLeaderAsync();
        var sender = _cluster.Nodes.First(node => node != leader).Messages;
        await sender.RequestAsync<int, int>(Leader, 0, Patient, Token);

        await (crashes ? _cluster.KillAsync(leader) : leader.StopAsync(Token));
        var idempotent = sender.RequestAsync<int, int>(Leader, 1, Patient with { IsIdempotent = true }, Token);
        await Task.Delay(TimeSpan.FromSeconds(3), sender.Service.Time, Token);

        Assert.Equal(2, await sender.RequestAsync<int, int>(Leader, 2, Patient, Token));
        Assert.Equal(1, await idempotent);
    }

    [Fact]
    public async Task Steady_leader_costs_one_lookup_for_all_calls()
    {
        Stand(isHandlerPartOfTheWork: false);
        var leader = await FindLeaderAsync();
        var sender = _cluster.Nodes.First(node => node != leader).Messages;
        var counted = new CountedElections(sender.Service.Elections!);
        sender.Service.Elections = counted;

        await Task.WhenAll(Enumerable.Range(0, 50).Select(job => sender.RequestAsync<int, int>(Leader, job, Token)));
        await Task.Delay(TimeSpan.FromMinutes(1), sender.Service.Time, Token);
        var reply = Assert.Single(await sender.RequestEachAsync<int, int>(Target.Random(Leader), 7, cancellationToken: Token).ToListAsync(Token));

        Assert.Equal((leader.Instance, 7, 1), (reply.Target, reply.Reply, counted.Lookups));
    }

    [Fact]
    public async Task Leader_gets_a_narrowed_message_only_if_it_matches()
    {
        Stand(isHandlerPartOfTheWork: false);
        var leader = await FindLeaderAsync();
        await leader.SetMetadataAsync("region", "eu", Token);

        Assert.Equal(1, await leader.Messages.RequestAsync<int, int>(Leader.Where("region", "eu"), 1, Token));
        var result = await leader.Messages.SendAsync(Leader.Where("region", "us"), 2, Token);

        Assert.Contains("'region=us'. They have 'region=eu'", Assert.Throws<GossipSendException>(result.EnsureHandled).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<MemberUnreachableException>(() => leader.Messages.RequestAsync<int, int>(Leader.Where("region", "us"), 3, Token));
    }

    [Fact]
    public async Task Timeout_says_what_is_missing()
    {
        var sender = _cluster[0].Messages;
        var result = await sender.SendAsync(Leader, 1, Token);
        var request = await Assert.ThrowsAsync<MemberUnreachableException>(() => sender.RequestAsync<int, int>(Leader, 1, Token));
        Assert.All(
            [request.Message, Assert.Throws<GossipSendException>(result.EnsureHandled).Message],
            static text => Assert.Contains("No leader of 'matchmaker' could take", text, StringComparison.Ordinal));

        Stand(isHandlerPartOfTheWork: false);
        await FindLeaderAsync();
        await Assert.ThrowsAsync<NoHandlerException>(() => sender.RequestAsync<string, int>(Leader, "unknown", Token));

        await using var held = await _cluster[1].Locks.AcquireAsync("import", Token);
        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => sender.RequestAsync<int, int>(Target.Leader("import"), 1, Token));
        Assert.Contains("does not lead", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Inline_handler_of_a_former_leader_gets_nothing()
    {
        var handled = 0;
        using var handler = _cluster[1].Messages.HandleInline<int>((_, _) => handled++);

        var result = await _cluster[0].Messages.SendAsync(Target.Node(_cluster[1].Id), 1, new SendOptions { Election = Election }, Token);

        Assert.Equal((FailureReason.NotLeader, 0), (result.Targets[0].Reason, handled));
    }

    private Task<GossipNode> AddWithoutTableAsync(bool isClient) =>
        isClient ? _cluster.AddAsync(static options => options.Client = true) : _cluster.JoinAsync(_cluster[0]);

    private async Task<GossipNode> FindLeaderAsync()
    {
        await Awaiting.UntilAsync(() => _terms.Any(static term => !term.Value.IsCancellationRequested));
        return _terms.First(static term => !term.Value.IsCancellationRequested).Key;
    }

    private void Stand(bool isHandlerPartOfTheWork)
    {
        foreach (var node in _cluster.Nodes)
        {
            _ = isHandlerPartOfTheWork ? [] : AddHandlers(node);
            _ = node.Locks.LeadAsync(Election, (_, token) => LeadAsync(node, token), Token);
        }

        async Task LeadAsync(GossipNode node, CancellationToken token)
        {
            _terms[node] = token;
            await Task.Delay(TimeSpan.FromMilliseconds(150), node.Time, token); // a service needs a moment to start
            var handlers = isHandlerPartOfTheWork ? AddHandlers(node) : [];
            await Task.Delay(Timeout.InfiniteTimeSpan, node.Time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Array.ForEach(handlers, static handler => handler.Dispose());
        }
    }

    private IDisposable[] AddHandlers(GossipNode node)
    {
        return
        [
            node.Messages.HandleRequest<int, int>((job, _, _) => new(Take(job))),
            node.Messages.Handle<int>((job, _, _) => new(Task.FromResult(Take(job)))),
        ];

        int Take(int job)
        {
            _handled.Enqueue((job, _terms.TryGetValue(node, out var term) && !term.IsCancellationRequested));
            return job;
        }
    }

    private sealed class CountedElections(IElections inner) : IElections
    {
        public int Lookups { get; private set; }

        public bool Leads(string election) => inner.Leads(election);

        public Task<NodeInstance?> FindLeaderAsync(string election, CancellationToken cancellationToken)
        {
            Lookups++;
            return inner.FindLeaderAsync(election, cancellationToken);
        }
    }
}
