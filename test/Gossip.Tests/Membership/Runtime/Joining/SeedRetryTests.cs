using System.Net;
using System.Threading.Channels;
using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Security;
using Gossip.Tests.Swim;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Node.Joining;

/// <summary>The seeds that a node tries repeatedly. Its joins end in a transport that only records them.</summary>
public sealed class SeedRetryTests : IAsyncDisposable
{
    private const int Rounds = 3;
    private static readonly NodeEndpoint Self = TestNodes.Endpoint('a');
    private static readonly NodeEndpoint Other = TestNodes.Endpoint('b');
    private static readonly NodeEndpoint Third = TestNodes.Endpoint('c');
    private static readonly string SeedOfThird = $"{Third.ToIPAddress()}:{TestNodes.Port}";

    private readonly SleepClock _clock = new();
    private readonly KeptTransport _transport = new();
    private readonly LogLines _log = new();
    private readonly Pump _pump;
    private readonly SeedRetry _keeper;
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
    private readonly ObservableValue<ClusterView> _views = new(View());
    private readonly Dictionary<NodeEndpoint, NodeEndpoint> _doors = []; // the endpoints at which a join succeeds, with the nodes there
    private Task _running = Task.CompletedTask;
    private Action _wake = () => { };
    private volatile string[] _provided = [];

    public SeedRetryTests()
    {
        var joins = new PendingJoins();
        _pump = new Pump(_transport, TestNodes.Options('a'), TimeProvider.System) { EventRaised = item => Settle(joins, item) };
        var joiner = new Joiner(_pump, joins, new SeedResolver(PairAsync), () => Self, TimeProvider.System);
        _keeper = new SeedRetry(
            joiner,
            _views,
            new SeedSources([SeedProvider.From(_ => new([.. _provided]))], TimeProvider.System, NullLogger.Instance),
            _clock,
            _log,
            SeedRetry.MemberMaxDelay);
        _transport.Sent = to => _pump.OnFrameUndeliverable(to, [], new IOException()); // no node is there, so each join ends at once
        _pump.Start();
    }

    [Fact]
    public async Task Seed_name_is_tried_until_its_other_node_is_present()
    {
        await RunAsync("pair", guessed: false);
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Other, Rounds), _transport.FramesTo);

        _views.Publish(View(Other));
        _wake();
        _ = await _clock.Sleeps.NextAsync(); // now it waits for a change of the members
        Assert.Equal(Rounds, _transport.FramesTo.Length);

        _views.Publish(View());
        _wake = await _clock.Sleeps.NextAsync();
        await RoundsAsync();
        Assert.Equal(2 * Rounds, _transport.FramesTo.Length);
    }

    /// <summary>Five containers that stood behind one name formed a group of two and one of three, and never met.</summary>
    [Fact]
    public async Task Unknown_nodes_behind_a_seed_name_are_tried_while_others_are_known()
    {
        _views.Publish(View(Other));
        await RunAsync("all", guessed: false);
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Third, Rounds), _transport.FramesTo);
    }

    [Fact]
    public async Task Seed_name_is_not_logged_as_absent_while_one_of_its_nodes_is_a_member()
    {
        _views.Publish(View(Other));
        _keeper.Add([SeedOfThird], guessed: false);
        await RunAsync("all", guessed: false);
        await RoundsAsync();
        Assert.StartsWith($"Seed {SeedOfThird} is not responding", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Second_address_of_a_member_is_tried_once_while_it_is_present()
    {
        _doors[Third] = Other;
        _views.Publish(View(Other));
        await RunAsync("all", guessed: false);
        _wake();
        _wake = await _clock.Sleeps.NextAsync();
        Assert.Equal([Third], _transport.FramesTo);
        _wake();
        _wake = await _clock.Sleeps.NextAsync(); // now it waits for a change of the members
        Assert.Equal([Third], _transport.FramesTo);

        _views.Publish(View());
        _wake();
        _wake = await _clock.Sleeps.NextAsync();
        _wake();
        _wake = await _clock.Sleeps.NextAsync();
        Assert.Equal([Third, Other, Third], _transport.FramesTo);
    }

    [Fact]
    public async Task Seeds_of_a_provider_are_tried_only_while_it_returns_them()
    {
        _views.Publish(View(Other));
        await RunAsync($"{Other.ToIPAddress()}", guessed: false);
        _wake();
        _wake = await _clock.Sleeps.NextAsync(); // no seed is missing
        Assert.Empty(_transport.FramesTo);

        _provided = [SeedOfThird];
        _wake();
        _wake = await _clock.Sleeps.NextAsync();
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Third, Rounds), _transport.FramesTo);

        _provided = [];
        _wake();
        _wake = await _clock.Sleeps.NextAsync();
        Assert.Equal(Rounds, _transport.FramesTo.Length);
    }

    [Theory]
    [InlineData(false, Rounds)]
    [InlineData(true, 0)]
    public async Task Seed_is_tried_while_other_members_are_known_unless_it_is_a_guess(bool guessed, int tries)
    {
        _views.Publish(View(Other));
        await RunAsync(SeedOfThird, guessed);
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Third, tries), _transport.FramesTo);
    }

    [Fact]
    public async Task Guessed_seed_is_tried_while_the_node_is_alone()
    {
        await RunAsync(SeedOfThird, guessed: true);
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Third, Rounds), _transport.FramesTo);
    }

    [Fact]
    public async Task Guessed_seed_that_is_also_configured_is_always_tried()
    {
        _views.Publish(View(Other));
        _keeper.Add([SeedOfThird], guessed: false);
        await RunAsync(SeedOfThird, guessed: true);
        await RoundsAsync();
        Assert.Equal(Enumerable.Repeat(Third, Rounds), _transport.FramesTo);
    }

    [Fact]
    public async Task Silent_seeds_that_take_turns_are_logged_once()
    {
        _views.Publish(View(Other));
        _provided = [.. Enumerable.Range(0, SeedSources.MaxSeeds + 100).Select(i => $"10.1.{i / 250}.{i % 250}:{TestNodes.Port}")];
        await RunAsync($"{Other.ToIPAddress()}", guessed: false);
        await RoundsAsync(); // each has had its turn
        var lines = _log.Count("");
        Assert.NotEqual(0, lines);
        await RoundsAsync();
        Assert.Equal(lines, _log.Count(""));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Thousand_failed_seeds_are_logged_in_ten_lines(bool hasOthers)
    {
        if (hasOthers)
        {
            _views.Publish(View(Other));
        }

        JoinResult[] results =
        [
            .. Enumerable.Range(0, 1100).Select(i => Failed($"10.0.0.{i}:1", JoinFailure.TimedOut)),
            Failed("10.1.0.1:1", JoinFailure.KeyMismatch), // another reason, which the thousand must not hide
        ];
        _keeper.LogResults(results, SeedRetry.InitialDelay);
        Assert.Equal((10, 1, 1), (_log.Count(""), _log.Count("1092 more seeds"), _log.Count("10.1.0.1:1")));
    }

    [Fact]
    public void Seed_with_a_line_end_stays_on_one_line()
    {
        const string Seed = "10.0.0.1:1\r\n";
        JoinResult[] results =
        [
            new(Seed, JoinFailure.None, TestNodes.Instance(TestNodes.Name(Other)), null),
            Failed(Seed, JoinFailure.Unreachable),
            Failed(Seed, JoinFailure.KeyMismatch),
        ];
        _keeper.LogResults(results, SeedRetry.InitialDelay);
        Assert.Equal((3, 0), (_log.Count("10.0.0.1:1"), _log.Count("\n")));

        var failed = new JoinOutcome(results[1], Other);
        Assert.DoesNotContain('\n', JoinOutcome.CombineFailures(Seed, [failed, failed]).Result.Error!.Message);
    }

    [Theory]
    [InlineData(MemberState.Left, 1)]
    [InlineData(MemberState.Dead, 0)]
    public void Silent_seed_is_logged_as_a_restart_after_the_other_member_left_but_not_after_it_died(MemberState other, int restarts)
    {
        _views.Publish(View(other, Other));
        _keeper.LogResults([Failed("10.0.0.1:1", JoinFailure.Unreachable)], SeedRetry.InitialDelay);
        Assert.Equal((1, restarts), (_log.Count(""), _log.Count("normal while its node restarts")));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _pump.DisposeAsync();
        _stop.Dispose();
        _log.Dispose();
    }

    private static Task<IPAddress[]> PairAsync(string host, CancellationToken cancellationToken) =>
        Task.FromResult<IPAddress[]>(
            host == "pair" ? [Self.ToIPAddress(), Other.ToIPAddress()] : [Self.ToIPAddress(), Other.ToIPAddress(), Third.ToIPAddress()]);

    private void Settle(PendingJoins joins, in EngineEvent item)
    {
        if (item.Kind == EngineEventKind.JoinSettled)
        {
            joins.OnSettled(_doors.TryGetValue(item.Endpoint, out var behind)
                ? new EngineEvent(EngineEventKind.JoinSettled)
                {
                    Token = item.Token,
                    Endpoint = item.Endpoint,
                    Status = JoinStatus.Accepted,
                    Subject = TestNodes.Instance(TestNodes.Name(behind)),
                }
                : item);
        }
    }

    private static JoinResult Failed(string address, JoinFailure failure) => new(address, failure, null, new GossipJoinException(failure, "It failed."));

    private static ClusterView View(params ReadOnlySpan<NodeEndpoint> others) => View(MemberState.Alive, others);

    private static ClusterView View(MemberState state, params ReadOnlySpan<NodeEndpoint> others)
    {
        var local = Member(Self, isLocal: true);
        List<ClusterMember> members = [local];
        foreach (var other in others)
        {
            members.Add(Member(other, isLocal: false, state));
        }

        return new ClusterView(1, local, [.. members.OrderBy(member => member.Id)]);
    }

    private static ClusterMember Member(in NodeEndpoint endpoint, bool isLocal, MemberState state = MemberState.Alive) => new()
    {
        Instance = TestNodes.Instance(TestNodes.Name(endpoint)),
        Address = endpoint.ToIPEndPoint(),
        State = state,
        Incarnation = 0,
        IsLocal = isLocal,
    };

    private async Task RunAsync(string seed, bool guessed)
    {
        var address = seed.Contains(':', StringComparison.Ordinal) ? seed : $"{seed}:{TestNodes.Port}";
        _keeper.Add([address], guessed);
        _running = Task.Run(() => _keeper.RunAsync(_stop.Token));
        _wake = await _clock.Sleeps.NextAsync();
    }

    /// <summary>Lets the keeper go round; a round is over when it sleeps again.</summary>
    private async Task RoundsAsync()
    {
        for (var i = 0; i < Rounds; i++)
        {
            _wake();
            _wake = await _clock.Sleeps.NextAsync();
        }
    }

    /// <summary>A clock whose delays last until the test ends them.</summary>
    private sealed class SleepClock : TimeProvider
    {
        public Channel<Action> Sleeps { get; } = Channel.CreateUnbounded<Action>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Sleeps.Writer.TryWrite(() => callback(state));
            return new Sleep();
        }

        private sealed class Sleep : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose()
            {
            }

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
