using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>What a client reads from real acceptors, and through a real proposer when they do not agree.</summary>
public sealed class ClientReadsTests
{
    private static readonly ClientTiming Timing = new();
    private static readonly Instant Deadline = Instant.Zero + TimeSpan.FromSeconds(30);

    private readonly PaxosCluster _cluster = new(acceptors: 4, seats: 3);
    private readonly ClientOutbox _outbox = new();
    private readonly RegisterClient _client;
    private readonly Proposer _writer;
    private ulong _written;
    private Instant _now;

    public ClientReadsTests()
    {
        _client = new RegisterClient(PaxosCluster.Life(9), Timing, new SeededRandom(5), _outbox);
        _client.Follow(_now, _cluster.Opening.GetRegisterId(default), _cluster.Opening.Configuration);
        _writer = _cluster.Proposer(10);
    }

    [Fact]
    public void Read_during_a_query_is_answered_by_the_next_query()
    {
        Write("a");
        _client.Read(_now, new Ticket(1), Deadline);
        var first = Take();
        Assert.Equal(3, first.Count);
        var early = Reply(first[2]);

        Write("b");
        _client.Read(_now, new Ticket(2), Deadline);
        _client.Read(_now, new Ticket(3), Deadline);
        Assert.Empty(Take());
        _client.OnReply(_now, early);
        Hear(first[..2]);
        Assert.Equal(["1=a b"], Results());

        var second = Take();
        Assert.Equal(3, second.Count);
        Write("c");
        Hear(second);
        Assert.Equal(["2=a b c", "3=a b c"], Results());
        Assert.Equal(Instant.Never, _client.NextDeadline);
    }

    [Fact]
    public void Replies_to_an_earlier_query_serve_no_read_that_began_after_it()
    {
        Write("a");
        _client.Read(_now, new Ticket(1), Deadline);
        var late = Take().ConvertAll(Reply);
        Write("b");
        _client.Read(_now, new Ticket(2), Deadline);
        Tick();
        _client.Read(_now, new Ticket(3), Deadline);
        late.ForEach(reply => _client.OnReply(_now, reply));
        Assert.Equal(["1=a"], Results());

        late.ForEach(reply => _client.OnReply(_now, reply));
        Assert.Empty(Results());
        Hear(Take());
        Assert.Equal(["2=a b", "3=a b"], Results());
    }

    [Fact]
    public void Unanswered_query_is_repeated_with_a_doubling_delay()
    {
        _client.Read(_now, new Ticket(1), Deadline);
        var wait = Timing.Timeout;
        for (var i = 0; i < 6; i++)
        {
            Assert.Equal(wait, _client.NextDeadline - _now);
            Assert.Equal(3, Take().Count);
            Tick();
            wait = TimeSpan.FromTicks(Math.Min(wait.Ticks * 2, Timing.TimeoutMax.Ticks));
        }

        Assert.Empty(_outbox.Proposals);
    }

    /// <summary>The node was paused while its register was succeeded; then the answer comes that it still waited for.</summary>
    [Fact]
    public void Late_answer_of_a_replaced_register_completes_no_read()
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        var (to, proposal) = TakeProposal();
        var answer = Propose(proposal);

        var child = new RegisterId(Guid.NewGuid(), 1);
        _client.Follow(_now, child, Configuration.Of(1, [PaxosCluster.Id(3)]));
        _client.OnAnswer(_now, to, answer);
        Assert.Empty(Results());
        Assert.Equal(child, _client.Register);
        var looks = Take();
        Assert.NotEmpty(looks);
        Assert.All(looks, request => Assert.Equal((child, PaxosCluster.Id(3)), (request.Register, request.To)));
    }

    [Fact]
    public void Failed_read_names_the_acceptors_that_did_not_answer()
    {
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take()[1..2]);
        _now = Deadline;
        _client.OnTick(_now);

        var result = Assert.Single(_outbox.Results);
        Assert.Equal(ClientStatus.NotSent, result.Status);
        Assert.Equal([_cluster.Ids[0], _cluster.Ids[2]], result.SilentAcceptors!.Order(Comparer<AcceptorId>.Create((a, b) => a.Node.CompareTo(b.Node))));
        Assert.Equal((0, Instant.Never), (_client.WaitingCount, _client.NextDeadline));
    }

    [Fact]
    public void Value_that_the_first_acceptor_lacks_is_read_from_another_at_once()
    {
        Write("a");
        _cluster.Loses = request => request.To == _cluster.Ids[0];
        Write("b");
        _client.Read(_now, new Ticket(1), Deadline);
        for (var look = 0; look < 3 && _outbox.Results.Count == 0; look++)
        {
            Hear(Take());
        }

        Assert.Equal(["1=a b"], Results());
        Assert.Equal(Instant.Zero, _now);
    }

    [Fact]
    public void Read_asks_a_proposer_if_all_acceptors_differ()
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        var (_, proposal) = TakeProposal();
        Assert.True(proposal.Change.Body.IsEmpty);

        _client.Read(_now, new Ticket(2), Deadline);
        Assert.Empty(Take()); // the round may have begun already
        var answer = Propose(proposal);
        _client.OnAnswer(_now, PaxosCluster.Id(1).Node, answer);
        Assert.StartsWith("1=v", Assert.Single(Results()), StringComparison.Ordinal);

        Hear(Take());
        Assert.StartsWith("2=v", Assert.Single(Results()), StringComparison.Ordinal);
        Assert.Equal((0, Instant.Never), (_client.WaitingCount, _client.NextDeadline));
    }

    [Fact]
    public void Late_replies_do_not_end_the_wait_for_the_proposer()
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        var look = Take();
        Hear(look);
        var (_, proposal) = TakeProposal();
        var answer = Propose(proposal);
        Hear(look); // a second copy of each, and by now they agree
        _client.Read(_now, new Ticket(2), Deadline);
        Assert.Empty(Take());

        Write("later");
        _client.OnAnswer(_now, PaxosCluster.Id(1).Node, answer);
        Assert.DoesNotContain("later", Assert.Single(Results()), StringComparison.Ordinal);
        Hear(Take());
        Assert.Contains("later", Assert.Single(Results()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Proposer_answer_without_a_value_leads_to_another_query(bool isDecided)
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        var (to, proposal) = TakeProposal();
        var answer = Propose(proposal);
        _client.OnAnswer(_now, to, answer with { Status = isDecided ? ProposalStatus.Decided : ProposalStatus.Stale, Delta = null });
        Assert.Empty(Results());

        Hear(Take());
        Assert.StartsWith("1=v", Assert.Single(Results()), StringComparison.Ordinal);
    }

    [Fact]
    public void Read_asks_a_proposer_if_two_differ_and_the_third_is_silent()
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take()[1..]);
        Assert.Empty(_outbox.Proposals);
        Tick();
        var (to, proposal) = TakeProposal();
        _client.OnAnswer(_now, to, Propose(proposal));

        Assert.StartsWith("1=v", Assert.Single(Results()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_asks_a_proposer_at_once_if_two_differ_and_one_is_unreachable(bool isToldFirst)
    {
        Disagree();
        _client.Read(_now, new Ticket(1), Deadline);
        var look = Take();
        if (isToldFirst)
        {
            _client.OnUnreachable(_now, _cluster.Ids[0].Node);
        }

        Hear(look[1..2]);
        Assert.Empty(_outbox.Proposals); // the third may yet agree with the second
        Hear(look[2..]);
        if (!isToldFirst)
        {
            Assert.Empty(_outbox.Proposals);
            _client.OnUnreachable(_now, _cluster.Ids[0].Node);
        }

        var (to, proposal) = TakeProposal();
        _client.OnAnswer(_now, to, Propose(proposal));
        Assert.StartsWith("1=v", Assert.Single(Results()), StringComparison.Ordinal);
        Assert.Equal(Instant.Zero, _now);
    }

    [Fact]
    public void Value_is_read_from_another_acceptor_if_the_first_is_unreachable()
    {
        Write("a");
        _client.Read(_now, new Ticket(1), Deadline);
        for (var look = 0; look < 2 && _outbox.Results.Count == 0; look++)
        {
            var requests = Take();
            Hear(requests.Where(request => request.To != _cluster.Ids[0]).ToList());
            _client.OnUnreachable(_now, _cluster.Ids[0].Node);
        }

        Assert.Equal(["1=a"], Results());
        Assert.Equal(Instant.Zero, _now);
    }

    /// <summary>
    /// Found with seed 5068: the proposer that opened the epoch died early, and all users only read, so no node opened it for the other voters.
    /// </summary>
    [Fact]
    public void Read_asks_a_proposer_if_most_acceptors_lack_the_epoch()
    {
        _cluster.Replace(1, new Acceptor(_cluster.Ids[1]));
        _cluster.Replace(2, new Acceptor(_cluster.Ids[2]));
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        Tick();

        Assert.True(TakeProposal().Proposal.Change.Body.IsEmpty);
    }

    [Fact]
    public void Read_of_a_sealed_epoch_completes_when_a_proposer_opens_the_next()
    {
        Write("a");
        _cluster.Loses = request => request is InstallRequest;
        _writer.TryReconfigure(Instant.Zero, _cluster.Ids[1..]);
        _cluster.Run();
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        var (to, proposal) = TakeProposal();

        _cluster.Loses = _ => false;
        _client.OnAnswer(_now, to, Propose(proposal));
        Assert.Equal(["1=a"], Results());
        Assert.Equal(2, _client.Register.Epoch);
        Assert.Equal(_cluster.Ids[1..], _client.Configuration!.Acceptors);
    }

    [Fact]
    public void Read_of_an_old_epoch_is_redirected_to_the_new_one()
    {
        Write("a");
        _client.Read(_now, new Ticket(1), Deadline);
        var look = Take();
        _writer.TryReconfigure(Instant.Zero, _cluster.Ids[1..]);
        _cluster.Run();
        Hear(look);
        Assert.Equal(2, _client.Register.Epoch);

        Hear(Take());
        Assert.Equal(["1=a"], Results());
    }

    [Fact]
    public void Answer_holds_only_the_changes_that_the_client_lacks()
    {
        Write("a");
        _client.Read(_now, new Ticket(1), Deadline);
        Hear(Take());
        var held = _client.Known!;
        Write("b");
        var (desk, settled) = (new ProposalHandler(_writer, PaxosCluster.Timing), _cluster.Settled);
        settled.Clear();
        var ask = new Proposal(new Change(new ChangeId(PaxosCluster.Life(8), 1), 1, default), TimeSpan.FromSeconds(1), TakeOver: true, held.Position);
        desk.Submit(_cluster.Now, ask);
        _cluster.Run();
        var answer = desk.CreateAnswer(Assert.Single(settled));

        Assert.Null(answer.Delta!.Full);
        Assert.Equal("a b", PaxosCluster.Text(answer.Delta.ApplyTo(held)));
        Assert.Equal(0, desk.WaitingCount);
    }

    private static string Name(ClientResult result) =>
        $"{result.Ticket}={(result.Status == ClientStatus.Done ? PaxosCluster.Text(result.Value) : result.Status)}";

    private void Write(string text) => Assert.Equal(ProposalStatus.Decided, _cluster.Insist(_writer, PaxosCluster.Change(10, ++_written, text)).Status);

    /// <summary>Each acceptor holds what another proposer wanted, and nothing was chosen.</summary>
    private void Disagree()
    {
        for (var i = 0; i < 3; i++)
        {
            var proposer = _cluster.Proposer(11 + i);
            var (heard, unheard) = (_cluster.Ids[i], _cluster.Ids[(i + 2) % 3]);
            _cluster.Loses = request => request is Accept && request.To != heard;
            _cluster.LosesReply = reply => reply is Promise && reply.From == unheard;
            _cluster.Submit(proposer, PaxosCluster.Change(11 + i, 1, $"v{i}"));
        }

        (_cluster.Loses, _cluster.LosesReply) = (_ => false, _ => false);
    }

    private ProposalAnswer Propose(Proposal proposal)
    {
        var settled = _cluster.Insist(_writer, proposal.Change);
        Assert.NotNull(settled.Value);
        return new ProposalAnswer(proposal.Change.Id, settled.Status, settled.Result, default, _writer.DeltaSince(proposal.Known, settled.Value));
    }

    private AcceptorReply Reply(AcceptorRequest request)
    {
        _cluster[_cluster.Ids.IndexOf(request.To)].Handle(request, out var reply);
        return reply;
    }

    private void Hear(List<AcceptorRequest> requests) => requests.ForEach(request => _client.OnReply(_now, Reply(request)));

    private void Tick()
    {
        _now = _client.NextDeadline;
        _client.OnTick(_now);
    }

    private List<AcceptorRequest> Take()
    {
        var sent = _outbox.Requests.ToList();
        _outbox.Requests.Clear();
        return sent;
    }

    private (NodeId To, Proposal Proposal) TakeProposal()
    {
        var sent = Assert.Single(_outbox.Proposals);
        _outbox.Proposals.Clear();
        return sent;
    }

    private List<string> Results()
    {
        var results = _outbox.Results.ConvertAll(Name);
        _outbox.Results.Clear();
        return results;
    }
}
