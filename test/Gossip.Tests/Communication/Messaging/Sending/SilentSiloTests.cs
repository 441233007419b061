using Gossip.Silos;
using Gossip.Tests.Security;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Three silos. Gossip calls the last one dead, and Orleans lists all as active.</summary>
[Virtual]
public sealed class SilentSiloTests
{
    private const int Type = MessagingCluster.Type;
    private const string Sentence = @"The silo 10\.0\.0\.3:11111@1 \(node .+\) has been silent for \d+ s.*the machine 10\.0\.0\.3,.*DeathVotes";
    private const string WrongAdvice = "firewall|key|Timeout option|HandlerConcurrency";

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly SendOptions Patient = new() { Timeout = Minute };
    private static readonly SendOptions Impatient = Patient with { WaitsForSilentSilos = false };
    private static readonly RequestOptions ImpatientRequest = new() { Timeout = Minute, WaitsForSilentSilos = false };

    private readonly MessagingCluster _cluster = MessagingCluster.Of(3);
    private readonly List<string> _log = [];
    private readonly long _start;

    public SilentSiloTests()
    {
        foreach (var node in _cluster.Nodes)
        {
            node.Metadata = new(new Dictionary<string, MetadataValue> { [SiloMetadata.AddressKey] = AddressOf(node) });
            node.Messages.Handle(Type, static (_, _) => default);
            node.Messages.HandleRequest(Type, static (_, _) => default);
        }

        _cluster.Nodes[0].Logger = new LogLines(_log.Add);
        _cluster.Publish();
        List(MessageHostState.Active);
        _cluster.Network.Cut = (from, to, _) => from == Silent || to == Silent.LocalEndpoint;
        _start = _cluster.Clock.GetTimestamp();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipMessaging Sender => _cluster.Nodes[0].Messages;

    private TestNode Silent => _cluster.Nodes[2];

    private TimeSpan Elapsed => _cluster.Clock.GetElapsedTime(_start);

    [Theory]
    [InlineData(10)]
    [InlineData(3_000_000)]
    public async Task Send_that_does_not_wait_is_unreachable_at_once(int size)
    {
        See(MemberState.Dead);

        var result = await _cluster.Run(Sender.SendAsync(Target.Silos(), Type, MessagePayload.FromBytes(new byte[size]), Impatient, Token).AsTask());

        Assert.Equal([SendOutcome.Handled, SendOutcome.Handled, SendOutcome.Unreachable], result.Targets.Select(static target => target.Outcome));
        AssertSaysWhy(Assert.Throws<GossipSendException>(result.EnsureHandled).Message);
        Assert.InRange(Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Verdict_ends_only_the_calls_that_do_not_wait()
    {
        var waiting = Sender.SendAsync(Target.Silos(), Type, default, Patient, Token).AsTask();
        var sending = Sender.SendAsync(Target.Silos(), Type, default, Impatient, Token).AsTask();
        var asking = Sender.RequestEachAsync(Target.Silos(), Type, default, ImpatientRequest, Token).ToListAsync(Token).AsTask();
        See(MemberState.Suspect);
        await _cluster.RunUntil(() => Elapsed >= TimeSpan.FromSeconds(3));
        Assert.False(sending.IsCompleted || asking.IsCompleted);

        See(MemberState.Dead);

        var result = await _cluster.Run(sending);
        Assert.Equal(SendOutcome.TimedOut, result.Targets[2].Outcome); // it was sent, and so may have been handled
        AssertSaysWhy(Assert.Throws<GossipSendException>(result.EnsureHandled).Message);
        var replies = await _cluster.Run(asking);
        Assert.Equal([true, true, false], replies.Select(static reply => reply.Succeeded));
        AssertSaysWhy(Assert.IsType<RequestTimeoutException>(replies[2].Error).Message);
        Assert.InRange(Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(5));

        _cluster.Network.Cut = static (_, _, _) => false;
        See(MemberState.Alive);
        Assert.True((await _cluster.Run(waiting)).Succeeded);
        Assert.True((await _cluster.Run(Sender.SendAsync(Target.Silos(), Type, default, Impatient, Token).AsTask())).Succeeded);
    }

    [Fact]
    public async Task Idempotent_request_moves_on_at_the_verdict_and_is_not_repeated_there()
    {
        var options = ImpatientRequest with { IsIdempotent = true };
        var both = Target.Nodes(_cluster.Nodes[1].Id, Silent.Id);
        var toAny = Task.WhenAll(Enumerable.Range(0, 40).Select(_ => Sender.RequestAsync(both, Type, MessagePayload.Empty, options, Token)));

        See(MemberState.Dead);

        await _cluster.Run(toAny);
        var toSilent = Sender.RequestAsync(Target.Node(Silent.Id), Type, MessagePayload.Empty, options, Token);
        AssertSaysWhy((await Assert.ThrowsAsync<MemberUnreachableException>(() => _cluster.Run(toSilent))).Message);
        Assert.InRange(Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Call_that_waits_says_why_at_its_timeout_and_so_does_the_log()
    {
        See(MemberState.Dead);

        var asking = Sender.RequestAsync(Target.Node(Silent.Id), Type, MessagePayload.Empty, new RequestOptions { Timeout = Minute }, Token);
        var result = await _cluster.Run(Sender.SendAsync(Target.Silos(), Type, default, Patient, Token).AsTask());

        Assert.True(Elapsed >= Minute);
        AssertSaysWhy(Assert.Throws<GossipSendException>(result.EnsureHandled).Message);
        AssertSaysWhy((await Assert.ThrowsAsync<RequestTimeoutException>(() => _cluster.Run(asking))).Message);
        AssertSaysWhy(Assert.Single(_log));
        Assert.Empty(Sender.Service.DeliveryProblems);
    }

    [Fact]
    public void Crash_that_Orleans_confirms_is_not_logged_as_a_silence()
    {
        See(MemberState.Dead);
        _cluster.Clock.Advance(TimeSpan.FromSeconds(1));

        List(MessageHostState.Dead);
        _cluster.Clock.Advance(Minute);

        Assert.Empty(_log);
    }

    [Fact]
    public async Task Node_without_the_membership_asks_a_silo()
    {
        var worker = _cluster.Add([]);
        See(MemberState.Dead);

        AssertSaysWhy(Assert.Single(await _cluster.Run(worker.Messages.HostLink.FindSilentSilosAsync(Token))).ToString());

        List(MessageHostState.Dead);
        Assert.Empty(await _cluster.Run(worker.Messages.HostLink.FindSilentSilosAsync(Token)));
    }

    [Fact]
    public void Sentence_holds_for_a_blocked_gossip_port_and_for_a_node_that_is_cut_off_itself()
    {
        var sentence = new SilentSilo("a:1@2", "b", Seconds: 4).ToString();

        Assert.Contains("the path from here to its gossip port", sentence, StringComparison.Ordinal);
        Assert.DoesNotContain("wait", sentence, StringComparison.Ordinal); // grain calls pass a blocked gossip port, and a sender may not have waited
    }

    private static string AddressOf(TestNode node) => $"{node.LocalEndpoint.ToIPEndPoint().Address}:11111@1";

    private static void AssertSaysWhy(string text)
    {
        Assert.Matches(Sentence, text);
        Assert.DoesNotMatch(WrongAdvice, text);
    }

    private void See(MemberState state)
    {
        Silent.State = state;
        _cluster.Publish();
    }

    private void List(MessageHostState ofSilent) =>
        Sender.HostLink.Follow(_cluster.Nodes[..3].ToDictionary(AddressOf, node => node == Silent ? ofSilent : MessageHostState.Active));
}
