using System.Diagnostics;
using System.Globalization;
using Gossip.Paxos;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination.Hardship;

/// <summary>
/// The promises about time, with processes that live under one hardship. A node in the test's own process looks on.
/// </summary>
/// <remarks>
/// Real time is the subject here. "Not before" is checked exactly. "Within" gets <see cref="Slack"/>, because the machine may be busy: the exact limits are
/// checked in virtual time (test/Guarantees.md).
/// </remarks>
public abstract class HardshipScenario : IAsyncLifetime
{
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Lease = NodeSetup.LeaseTime;
    private static readonly TimeSpan TwoSeconds = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DurableVoterTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The time for gossip to find a node dead, and for a coordinator to give up on a spare node that it cannot reach.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(10 + 15);

    private readonly LocalCluster _cluster = new() { StopsAtOnce = true };
    private readonly List<NodeProcess> _nodes = [];
    private GossipNode _observer = null!;

    private protected IReadOnlyList<NodeProcess> Nodes => _nodes;

    /// <summary>The relays in front of the nodes, if a link is to be cut.</summary>
    private protected virtual CuttableLinks? Links => null;

    /// <summary>The factor by which the hardship slows the nodes' own time.</summary>
    private protected virtual double Slowdown => 1;

    private protected static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Three nodes vote, and two are spare. All have data directories.</summary>
    [Fact]
    [Long]
    public async Task Locks_and_voters_keep_their_times()
    {
        await StartAsync(durable: 3, spare: 2, sparesVote: true);
        var (first, second, third) = (_nodes[0], _nodes[1], _nodes[2]);
        await first.DoAsync("hold");
        var token = (await first.ExpectAsync("held")).Token;
        await BeginAsync();
        await FocusAsync(holder: first, voter: third);

        await LockIsLostWithoutMajorityAsync(first, [.. _nodes[1..]]);
        await first.DoAsync("hold");
        token = Rises(token, await first.ExpectAsync("held"));
        await second.DoAsync("hold");
        await LockIsKeptAsync(first, second);

        // The holder has taken over as the coordinator while all others were paused, unless its own link is cut.
        var expiring = EntryExpiresOnTimeAsync();
        await Task.Delay(Lease, Token);
        var killedAt = Stopwatch.GetTimestamp();
        first.Kill();
        var takeover = await second.ExpectAsync("held");
        token = Rises(token, takeover);
        AssertWithin("takeover after a crash", killedAt, takeover.At, Lease + TwoSeconds);
        await expiring;

        var replacing = VoterIsReplacedAsync(first, killedAt, DurableVoterTimeout);
        await Task.WhenAny(replacing, Task.Delay(TimeSpan.FromSeconds(45), Token)); // a flood all this time would only cost processor time
        await FocusAsync(holder: second, voter: _nodes[4]);
        var spare = await replacing;
        await FocusAsync(holder: second, voter: spare);
        var pausedAt = Stopwatch.GetTimestamp();
        spare.Pause();

        // The table's coordinator need not be the holder, and may seat the node behind the cut link. That voter is cut off from the moment the seat was free.
        var cutOffBefore = Links is not null && spare == _nodes[4] ? Stopwatch.GetElapsedTime(killedAt, pausedAt) - DurableVoterTimeout : TimeSpan.Zero;
        await FocusAsync(holder: second, voter: await VoterIsReplacedAsync(spare, pausedAt, DurableVoterTimeout, cutOffBefore));

        await third.DoAsync("hold");
        await LockIsKeptAsync(second, third);
        Rises(token, await CleanStopHandsOverAsync(second, third));
        await _observer.Store.SetAsync("after", "the planned stop", cancellationToken: Token);
    }

    /// <summary>Two nodes have data directories. A third one does not vote, and is the far end of the cut link.</summary>
    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_of_two_nodes_takes_over_in_time(bool isKilled)
    {
        await StartAsync(durable: 2, spare: 1, sparesVote: false);
        var voterId = Assert.Single((await _observer.GetTableStatusAsync(Token)).Voters).Node;
        var (voter, other) = _nodes[0].Id == voterId ? (_nodes[0], _nodes[1]) : (_nodes[1], _nodes[0]);
        await _observer.Store.SetAsync("written", "0", cancellationToken: Token);
        await BeginAsync();
        await FocusAsync(holder: voter, voter: _nodes[2]);
        var (start, lastWrite) = (Stopwatch.GetTimestamp(), 0L);
        while (Stopwatch.GetElapsedTime(start) < Slack * 2)
        {
            await _observer.Store.SetAsync("written", $"{lastWrite = Stopwatch.GetTimestamp()}", cancellationToken: Token);
            await Task.Delay(20, Token);
        }

        if (isKilled)
        {
            voter.Kill();
            await other.DoAsync($"recover {voter.Id}");
        }
        else
        {
            var stopping = voter.StopAsync();
            await Awaiting.UntilAsync(async () => (await _observer.GetCoordinationStatusAsync(Token))!.Voters.Any(seat => seat.Node == other.Id));
            AssertWithin("replacement of a stopping voter", lastWrite, Stopwatch.GetTimestamp(), TwoSeconds);
            await stopping;
        }

        await Awaiting.UntilAsync(
            async () => (await _observer.GetCoordinationStatusAsync(Token))!.HasQuorum && _observer.View.Find(voterId)?.IsPresent != true);
        var kept = long.Parse((await _observer.Store.GetAsync("written", Token))!.ReadText(), CultureInfo.InvariantCulture);
        AssertWithin("loss of writes", kept, lastWrite, TimeSpan.FromSeconds(1));
        Assert.True(isKilled || kept == lastWrite, "A planned stop lost a write.");
    }

    public ValueTask InitializeAsync() => default;

    public virtual async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));
        await _cluster.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Begins a hardship that all nodes share.</summary>
    private protected virtual Task BeginAsync() => Task.CompletedTask;

    /// <summary>Moves the hardship to the holder of the lock, and its link to a voter.</summary>
    private protected virtual Task FocusAsync(NodeProcess holder, NodeProcess voter) => Task.CompletedTask;

    private static long Rises(long token, (long At, long Token) grant)
    {
        Assert.True(grant.Token > token, $"The token {grant.Token} follows {token}.");
        return grant.Token;
    }

    private static async Task LockIsKeptAsync(NodeProcess holder, NodeProcess waiter)
    {
        await Task.Delay(Lease * 2, Token);
        Assert.False(holder.HasLockReport, $"The holder lost its lock:\n{holder.Output}");
        Assert.False(waiter.HasLockReport, "The waiting node got the lock.");
    }

    private async Task StartAsync(int durable, int spare, bool sparesVote)
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no SIGSTOP.");
        var setup = new NodeSetup(GossipKeys.Generate(), TcpOnly: Links is not null);
        _observer = await _cluster.AddAsync(setup.ToOptions());
        setup = setup with { Seed = LocalCluster.Address(_observer), InitialNodes = durable };
        await AddAsync(durable, i => setup with { Votes = true, Directory = _cluster.DirectoryOf(i) });
        await Awaiting.UntilAsync(async () => (await _observer.GetTableStatusAsync(Token)).Voters
            .Count(static voter => voter.State == TableVoterState.Serving) == VoterPolicy.SizeFor(durable));
        await AddAsync(spare, i => setup with { Votes = sparesVote, Directory = sparesVote ? _cluster.DirectoryOf(durable + i) : null });

        Task AddAsync(int count, Func<int, NodeSetup> setupOf)
        {
            _nodes.AddRange(Enumerable.Range(0, count).Select(i => new NodeProcess(setupOf(i), Links?.Add())));
            return Task.WhenAll(_nodes[^count..].Select(static node => node.StartedAsync()));
        }
    }

    private async Task EntryExpiresOnTimeAsync()
    {
        var (timeToLive, before) = (Lease + TwoSeconds, Stopwatch.GetTimestamp());
        await _observer.Store.SetAsync("session", "ann", new() { TimeToLive = timeToLive }, Token);
        var written = Stopwatch.GetTimestamp();
        while (await _observer.Store.GetAsync("session", Token) is not null)
        {
            AssertWithin("time to live", written, Stopwatch.GetTimestamp(), timeToLive + TwoSeconds, isFinal: false);
            await Task.Delay(100, Token);
        }

        Assert.True(Stopwatch.GetElapsedTime(before) >= timeToLive, "The entry expired early.");
    }

    private async Task LockIsLostWithoutMajorityAsync(NodeProcess holder, NodeProcess[] voters)
    {
        Assert.False(holder.HasLockReport, $"The holder lost its lock:\n{holder.Output}");
        Array.ForEach(voters, static voter => voter.Pause());
        var pausedAt = Stopwatch.GetTimestamp();
        AssertWithin("loss without a majority", pausedAt, (await holder.ExpectAsync("cancelled")).At, Lease);
        Array.ForEach(voters, static voter => voter.Resume());
        await holder.ExpectAsync("ended");
    }

    /// <summary>Waits until a spare node has the seat of a missing voter in both registers, and returns the table's new voter.</summary>
    private async Task<NodeProcess> VoterIsReplacedAsync(NodeProcess missing, long since, TimeSpan delay, TimeSpan cutOffBefore = default)
    {
        NodeId[] table, lockStore;
        do
        {
            await Task.Delay(100, Token);
            var status = await _observer.GetTableStatusAsync(Token);
            (table, lockStore) =
                ([.. status.Voters.Select(static voter => voter.Node)], [.. status.Coordination!.Voters.Select(static voter => voter.Node)]);
            Assert.Equal((3, 3), (table.Length, lockStore.Length));
            var absence = cutOffBefore + Stopwatch.GetElapsedTime(since);
            Assert.True(table.Contains(missing.Id) || absence >= delay, $"The voter was replaced after {absence} instead of at least {delay}.");
            AssertWithin("replacement of a voter", since, Stopwatch.GetTimestamp(), delay + DetectionTime, isFinal: false);
        }
        while (table.Contains(missing.Id) || lockStore.Contains(missing.Id));

        TestContext.Current.TestOutputHelper!.WriteLine($"replacement of a voter: {Stopwatch.GetElapsedTime(since).TotalSeconds:0.0} s");
        return _nodes[3..].Single(spare => table.Contains(spare.Id));
    }

    private async Task<(long At, long Token)> CleanStopHandsOverAsync(NodeProcess holder, NodeProcess waiter)
    {
        var stopping = holder.StopAsync();
        await holder.ExpectAsync("cancelled");
        var (endedAt, grant) = ((await holder.ExpectAsync("ended")).At, await waiter.ExpectAsync("held"));
        Assert.True(grant.At > endedAt, "The next holder began before the work had ended.");
        AssertWithin("takeover after a clean stop", endedAt, grant.At, TwoSeconds);
        await stopping;
        return grant;
    }

    private void AssertWithin(string subject, long from, long to, TimeSpan promise, bool isFinal = true)
    {
        var elapsed = Stopwatch.GetElapsedTime(from, to);
        Assert.True(elapsed <= (promise * Slowdown) + Slack, $"The {subject} took {elapsed} instead of at most {promise}.");
        if (isFinal)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{subject}: {elapsed.TotalSeconds:0.0} s");
        }
    }
}
