using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos;

public sealed class DeltaNegotiationTests
{
    private readonly List<(Instant At, object? Message)> _sent = [];
    private readonly PaxosEngines _cluster;

    public DeltaNegotiationTests()
    {
        _cluster = new PaxosEngines(3) { Intercept = Record };
        for (var node = 0; node < 3; node++)
        {
            _cluster.Start(node, Listed(3), isDurable: true);
        }

        _cluster.Run(10);
        Assert.True(_cluster.Insert(0, "first"));
        Assert.True(_cluster[0].Engine.IsLeading);
        _cluster.Run(1);
        _sent.Clear();
    }

    [Fact]
    public void Voter_with_an_unchosen_value_gets_only_batches()
    {
        ProposeBehindCut(seconds: 0.5);
        Assert.True(_cluster.Insert(1, "second"));
        _cluster.Heal();
        _cluster.Run(3);
        Assert.True(_cluster.Insert(1, "third"));
        _cluster.Run(1);

        Assert.Equal(_cluster[1].Engine.Acceptor.Value!.Position, _cluster[0].Engine.Acceptor.Value!.Position);
        Assert.Equal("first second third", _cluster.Keys(0));
        AssertNoWholeValue();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 20)]
    [InlineData(2, 1)]
    [InlineData(2, 20)]
    public void Takeover_beside_a_lagging_voter_moves_only_batches(int lagging, int rounds)
    {
        _cluster.CutLink(0, lagging);
        Assert.All(Enumerable.Range(0, rounds), round => Assert.True(_cluster.Insert(0, $"{round}")));
        _cluster.Kill(0);

        Assert.True(_cluster.Insert(1, "last"));

        Assert.Equal(rounds + 2, _cluster.Read(lagging)!.Rows.Count);
        AssertNoWholeValue();
    }

    [Fact]
    public void Unanswered_round_is_repeated_without_its_batch_at_doubling_intervals()
    {
        ProposeBehindCut(seconds: 4);

        var toVoter = _sent.FindAll(
            sent => sent.Message is AcceptorRequest request and (Accept or { KeepsOrder: true }) && request.To == PaxosEngines.Acceptor(1));
        Assert.Single(toVoter, static sent => sent.Message is Accept);
        Assert.Equal([0.2, 0.4, 0.8, 1.6], toVoter.Zip(toVoter.Skip(1), static (one, next) => Math.Round((next.At - one.At).TotalSeconds, 1)));
    }

    private void ProposeBehindCut(double seconds)
    {
        var insert = new InsertRow(_cluster.Read(0)!.Version, "unchosen", new byte[1], IsTerminal: false, Floor: 0);
        _cluster.CutLink(0, 1);
        _cluster.CutLink(0, 2);
        _cluster.BeginChange(0, TableFormat.Encode(insert), seconds);
        _cluster.Run(seconds);
        Assert.Contains("unchosen", ((TableState)_cluster[0].Engine.Acceptor.Value!.State).Rows.Keys);
    }

    private void AssertNoWholeValue() =>
        Assert.DoesNotContain(_sent, static sent => sent.Message is Accept or Promise && FullValueAccessor.In(sent.Message) is not null);

    private void Record(ScriptedNode member)
    {
        var requests = member.Outbox.Requests.Where(sent => sent.To != member.Setup.Self.Id).Select(static sent => (object?)sent.Request);
        var replies = member.Outbox.Replies.Where(sent => sent.To != member.Setup.Self).Select(static sent => sent.Reply);
        _sent.AddRange(requests.Concat(replies).Select(message => (_cluster.Now, message)));
    }
}
