using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>Reads with questions, from real acceptors. The answer to a question is its text and the whole state.</summary>
public sealed class QuestionsTests
{
    private static readonly Instant Deadline = Instant.Zero + TimeSpan.FromSeconds(30);

    private readonly PaxosCluster _cluster = new(acceptors: 4, seats: 3);
    private readonly ClientOutbox _outbox = new();
    private readonly Proposer _writer;
    private RegisterClient _client;
    private ulong _written;

    public QuestionsTests() => (_client, _writer) = (CreateClient(acceptor: 3), _cluster.Proposer(10));

    [Fact]
    public void Reads_share_one_round_trip_and_leave_no_value()
    {
        Write("a");
        Read(1);
        Read(2);
        Read(3);

        Hear(Take());
        Assert.Equal(["1 a"], Results());
        var second = Take();
        Assert.Equal([2], second.Select(static query => query.ReadQueries?.Items.Length).OfType<int>());
        Hear(second);

        Assert.Equal(["2 a", "3 a"], Results());
        Assert.Equal((null, _cluster[0].Value!.State.Height), (_client.Known, _client.KnownHeight));
    }

    [Fact]
    public void Answers_do_not_count_unless_a_majority_reports_their_position()
    {
        Write("a");
        Read(1);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var queries = Take();
            Hear(queries.Where(static query => query.ReadQueries is not null));
            Write("b");
            Hear(queries.Where(static query => query.ReadQueries is null));
            Assert.Empty(Results());
        }

        var handler = new ProposalHandler(_writer, PaxosCluster.Timing, new Echo());
        _cluster.Settled.Clear();
        handler.Submit(_cluster.Now, Assert.Single(_outbox.Proposals).Proposal);
        _cluster.Run();
        var answer = handler.CreateAnswer(Assert.Single(_cluster.Settled));
        _client.OnAnswer(Instant.Zero, _cluster.Ids[0].Node, answer);

        Assert.Null(answer.Delta);
        Assert.Equal(["1 a b b"], Results());
    }

    [Fact]
    public void Questions_without_an_answer_go_with_the_next_query()
    {
        Write("a");
        Read(1);
        Read(2, deadline: new Instant(1));
        Read(3);
        Read(4);
        Hear(Take());
        _client.OnTick(new Instant(1));
        _outbox.Results.Clear();

        Hear(Take(), answers: 2);
        Assert.Equal(["3 a"], Results());
        Hear(Take());
        Assert.Equal(["4 a"], Results());
    }

    [Fact]
    public void Voter_reads_the_very_value_of_its_acceptor_and_keeps_no_other()
    {
        _client = CreateClient(acceptor: 0);
        Write("a");
        Read(1);
        var queries = Take();
        Hear(queries);

        Assert.All(queries, static query => Assert.Null(query.ReadQueries));
        Assert.Same(_cluster[0].Value, Assert.Single(_outbox.Results).Value);
        Assert.Null(_client.Known);
    }

    [Fact]
    public void Standby_knows_the_very_value_that_its_acceptor_copied()
    {
        Write("a");
        Assert.NotNull(_cluster[3].Copy(_client.Register, _cluster[0].AcceptedBallot, ValueDelta.Of(_cluster[0].Value!)));

        _client.TrimKnown(isStandby: true);
        Assert.Same(_cluster[3].Value, _client.Known);
        _client.TrimKnown(isStandby: false);
        Assert.Null(_client.Known);
    }

    [Fact]
    public void Node_without_a_value_reports_the_height_of_its_writes_to_a_successor()
    {
        var node = new LonelyEngine(3, hasSeat: false);
        node.Hears(LonelyEngine.Here(0, tells: LonelyEngine.Seats));
        node.Engine.Change(node.Now, ticket: new Ticket(1), new byte[1], node.Now + (Deadline - Instant.Zero));
        var (to, proposal) = Assert.Single(node.Outbox.Proposals);

        node.Engine.OnAnswer(node.Now, to, new ProposalAnswer(proposal.Change.Id, ProposalStatus.Decided) { Height = 77 });

        Assert.Equal((Position.None, 77), (node.Testimony().Position, node.Testimony().Height));
    }

    private RegisterClient CreateClient(int acceptor)
    {
        var client = new RegisterClient(new NodeInstance(_cluster.Ids[acceptor].Node, 1), new ClientTiming(), new SeededRandom(5), _outbox, _cluster[acceptor]);
        client.Follow(Instant.Zero, _cluster.Opening.GetRegisterId(default), _cluster.Opening.Configuration);
        return client;
    }

    private void Write(string text) => Assert.Equal(ProposalStatus.Decided, _cluster.Insist(_writer, PaxosCluster.Change(10, ++_written, text)).Status);

    private void Read(long ticket, Instant? deadline = null) => _client.Read(Instant.Zero, new Ticket(ticket), deadline ?? Deadline, new Text($"{ticket}"));

    private List<Query> Take()
    {
        List<Query> queries = [.. _outbox.Requests.Cast<Query>()];
        _outbox.Requests.Clear();
        return queries;
    }

    private QueryReply Reply(Query query)
    {
        _cluster[_cluster.Ids.IndexOf(query.To)].Handle(query, out var reply);
        return (QueryReply)reply;
    }

    private void Hear(IEnumerable<Query> queries, int answers = ReadQueries.MaxCount)
    {
        foreach (var query in queries)
        {
            var findings = query.ReadQueries?.Answer(Instant.Zero, new Echo(), _cluster[_cluster.Ids.IndexOf(query.To)].Value!);
            _client.OnReply(
                Instant.Zero,
                findings is null
                    ? Reply(query)
                    : Reply(query) with { Delta = null, QueryResults = findings with { Answers = [.. findings.Answers.Take(answers)] } });
            _client.TrimKnown(isStandby: false);
        }
    }

    private List<string> Results()
    {
        var results = _outbox.Results.ConvertAll(static result => Encoding.UTF8.GetString(result.Result.Span));
        _outbox.Results.Clear();
        return results;
    }

    private sealed record Text(string Value) : IReadQuery
    {
        public byte[] Encode() => Encoding.UTF8.GetBytes(Value);
    }

    private sealed class Echo : IReadQueryHandler
    {
        public byte[] Answer(Instant now, RegisterValue value, ReadOnlySpan<byte> question) =>
            [.. question, .. Encoding.UTF8.GetBytes($" {PaxosCluster.Text(value)}")];
    }
}
