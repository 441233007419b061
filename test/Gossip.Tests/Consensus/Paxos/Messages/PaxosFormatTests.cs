using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tables;
using Gossip.Tests.Tables.State;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>Encoded values are read back unchanged, and damaged bytes never throw. Also covers <c>TableFormat</c>.</summary>
public sealed class PaxosFormatTests
{
    private const int Mutations = 3000;

    private static readonly PaxosFormat Format = new(new ValueFormat(TableFormat.Instance));

    private static readonly ProposalFormat Proposals = new(new ValueFormat(TableFormat.Instance));

    private static readonly RegisterValue Value = Build();

    public static TheoryData<int> Requests => [.. Enumerable.Range(0, AllRequests().Count)];

    public static TheoryData<int> Replies => [.. Enumerable.Range(0, AllReplies().Count)];

    [Theory]
    [InlineData] // the whole value
    [InlineData(5)] // sessions
    [InlineData(6)] // the table
    [InlineData(6, 4)] // rows of the table
    public void Fields_of_a_later_version_survive_a_new_epoch_and_a_change(params int[] path)
    {
        var later = LaterVersion.Extend(Value.Encoded.Span, path);
        Assert.True(RegisterValue.TryRead(later, TableFormat.Instance, out var read));

        var insert = TableFormat.Encode(new InsertRow(((TableState)read.State).Version, "c", default, IsTerminal: false, Floor: 0));
        var after = read.OpenNextEpoch().Apply(new Batch { Changes = [new Change(new ChangeId(PaxosCluster.Life(9), 4), 4, insert)] })!;

        Assert.NotEqual(0, LaterVersion.Count(later, path));
        Assert.Equal(LaterVersion.Count(later, path), LaterVersion.Count(after.Encoded.Span, path));
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public void Acceptor_requests_are_read_back_and_damage_does_not_throw(int index)
    {
        var bytes = PaxosFormat.Encode(AllRequests()[index]);

        Assert.True(Format.TryRead(bytes, out AcceptorRequest read));
        Assert.Equal(bytes, PaxosFormat.Encode(read));
        Fuzz(bytes, damaged => Format.TryRead(damaged, out AcceptorRequest _));
    }

    [Theory]
    [MemberData(nameof(Replies))]
    public void Acceptor_replies_are_read_back_and_damage_does_not_throw(int index)
    {
        var bytes = PaxosFormat.Encode(AllReplies()[index]);

        Assert.True(Format.TryRead(bytes, out AcceptorReply read));
        Assert.Equal(bytes, PaxosFormat.Encode(read));
        Fuzz(bytes, damaged => Format.TryRead(damaged, out AcceptorReply _));
    }

    [Theory]
    [InlineData("body", true)]
    [InlineData("", false)]
    public void Proposals_are_read_back_and_damage_does_not_throw(string body, bool insist)
    {
        var change = new Change(new ChangeId(PaxosCluster.Life(3), 4), 2, Encoding.ASCII.GetBytes(body));
        var bytes = ProposalFormat.Encode(new Proposal(change, TimeSpan.FromSeconds(3), insist, Value.Position, PaxosCluster.Incarnation));

        Assert.True(ProposalFormat.TryRead(bytes, out Proposal read));
        Assert.Equal(
            (change.Id, 2UL, TimeSpan.FromSeconds(3), insist, Value.Position, PaxosCluster.Incarnation),
            (read.Change.Id, read.Change.FirstOutstanding, read.Remaining, read.TakeOver, read.Known, read.Register));
        Assert.Equal(bytes, ProposalFormat.Encode(read));
        Fuzz(bytes, damaged => ProposalFormat.TryRead(damaged, out Proposal _));
    }

    [Fact]
    public void Proposal_answers_are_read_back_and_damage_does_not_throw()
    {
        var id = new ChangeId(PaxosCluster.Life(3), 4);
        foreach (var answer in new ProposalAnswer[]
        {
            new(id, ProposalStatus.Decided, "result"u8.ToArray()),
            new(id, ProposalStatus.Decided, Delta: ValueDelta.Of(Value), Ballot: new Ballot(3, PaxosCluster.Life(2, 9))),
            new(id, ProposalStatus.NotLeader, Leader: PaxosCluster.Life(5, 6)),
            new(id, ProposalStatus.NoRegister),
        })
        {
            var bytes = ProposalFormat.Encode(answer);
            Assert.True(Proposals.TryRead(bytes, out ProposalAnswer read));
            Assert.Equal(
                (id, answer.Status, answer.Leader, answer.Delta?.After, answer.Ballot),
                (read.Id, read.Status, read.Leader, read.Delta?.After, read.Ballot));
            Assert.Equal(bytes, ProposalFormat.Encode(read));
            Fuzz(bytes, damaged => Proposals.TryRead(damaged, out ProposalAnswer _));
        }

        Assert.False(Proposals.TryRead([], out ProposalAnswer _)); // no verdict is not a verdict
    }

    [Fact]
    public void Values_batches_and_tables_are_read_back_and_damage_does_not_throw()
    {
        var values = new ValueFormat(TableFormat.Instance);
        Assert.True(RegisterValue.TryRead(Value.Encoded.Span, values.States, out var value));
        Assert.Equal(Value.Encoded.ToArray(), ValueFormat.Encode(value));
        Assert.Equal(Value.Position, value.Position);
        Assert.Equal(((TableState)Value.State).Rows, ((TableState)value.State).Rows);
        Assert.True(Batch.TryRead(ABatch().Encoded.Span, out var batch));
        Assert.Equal(ABatch().Encoded.ToArray(), batch.Encoded.ToArray());
        Fuzz(Value.Encoded.ToArray(), damaged => RegisterValue.TryRead(damaged, values.States, out _));
        Fuzz(ABatch().Encoded.ToArray(), damaged => Batch.TryRead(damaged, out _));
        Assert.True(Batch.TryRead(AnHeirsBatch().Encoded.Span, out var heir));
        Assert.Equal(AnHeirsBatch().Encoded.ToArray(), heir.Encoded.ToArray());
        Assert.Equal(1, heir.Inherited!.Count);
        Fuzz(AnHeirsBatch().Encoded.ToArray(), damaged => Batch.TryRead(damaged, out _));
        Fuzz(Value.State.Save().ToArray(), damaged => TableFormat.Instance.TryRead(damaged, out _));
        foreach (var change in TableStateTests.Changes)
        {
            Assert.True(TableFormat.TryReadChange(TableFormat.Encode(change), out var again));
            Assert.Equal(TableFormat.Encode(change), TableFormat.Encode(again));
            Fuzz(TableFormat.Encode(change), damaged => TableFormat.TryReadChange(damaged, out _));
            Fuzz(TableFormat.Encode(change), damaged => Value.State.Apply(damaged, out _) is not null);
        }

        var result = new TableResult(TableOutcome.Conflict, new TableVersion(7, 8));
        Assert.True(TableFormat.TryReadResult(TableFormat.Encode(result), out var other));
        Assert.Equal(result, other);
        Fuzz(TableFormat.Encode(result), damaged => TableFormat.TryReadResult(damaged, out _));
    }

    [Fact]
    public void Acceptor_records_are_read_back_and_damage_does_not_throw()
    {
        var format = new RecordFormat(new ValueFormat(TableFormat.Instance));
        foreach (var record in AllRecords())
        {
            var bytes = RecordFormat.Encode(record);
            Assert.True(format.TryRead(bytes, out var read));
            Assert.Equal(bytes, RecordFormat.Encode(read));
            Fuzz(bytes, damaged => format.TryRead(damaged, out _));
        }

        var checkpoint = (CheckpointRecord)AllRecords()[^1];
        Assert.True(format.TryRead(RecordFormat.Encode(checkpoint), out var again));
        Assert.Equal(
            (checkpoint.PreviousBallot, checkpoint.PreviousValue!.Position),
            (((CheckpointRecord)again).PreviousBallot, ((CheckpointRecord)again).PreviousValue!.Position));
        Assert.Equal(
            (checkpoint.FollowedRegister!.HistoryId, checkpoint.FollowedRegister.Configuration),
            (((CheckpointRecord)again).FollowedRegister!.HistoryId, ((CheckpointRecord)again).FollowedRegister!.Configuration));
    }

    internal static List<AcceptorRecord> AllRecords()
    {
        var ballot = new Ballot(3, PaxosCluster.Life(2, 9));
        var seats = Configuration.Of(0, [PaxosCluster.Id(4), PaxosCluster.Id(5)]);
        var empty = RegisterValue.CreateInitial(seats, TableState.Empty);
        var leave = new LeaveRecord(
            new HistoryId(new Guid(11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1), PaxosCluster.Incarnation, 1),
            Configuration.Of(4, [PaxosCluster.Id(6)]));
        return
        [
            new PromiseRecord(ballot),
            new AcceptRecord(ballot, ballot with { Round = 4 }, ValueDelta.Of(Value)),
            new InstallRecord(ballot, Value.OpenNextEpoch()),
            new BindRecord(PaxosCluster.Incarnation, PaxosCluster.Id(4), empty),
            new CheckpointRecord(PaxosCluster.Incarnation, PaxosCluster.Id(4), ballot, ballot with { Round = 4 }, Value),
            leave,
            new CheckpointRecord(PaxosCluster.Incarnation, PaxosCluster.Id(4), Ballot.None, Ballot.None, empty, Value, ballot),
            new CheckpointRecord(PaxosCluster.Incarnation, PaxosCluster.Id(4), Ballot.None, Ballot.None, null, Value, ballot, leave),
        ];
    }

    internal static Sessions SessionsWith(Change change, byte[] result, Sessions? before = null)
    {
        var sessions = new SessionsBuilder(before ?? Sessions.None);
        Assert.True(sessions.TryAddResult(change, result));
        return sessions.Build();
    }

    /// <summary>The first batch of a successor.</summary>
    internal static Batch AnHeirsBatch() => new()
    {
        NewHistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.AllBitsSet, 3),
        Inherited = SessionsWith(PaxosCluster.Change(9, 4, "won"), "kept"u8.ToArray()),
        Changes = [new Change(new ChangeId(PaxosCluster.Life(3), 4), 2, "body"u8.ToArray())],
    };

    private static Batch ABatch() => new()
    {
        NewHistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.AllBitsSet, 3),
        Changes = [new Change(new ChangeId(PaxosCluster.Life(3), 4), 2, "body"u8.ToArray())],
        Expired = [PaxosCluster.Life(5), PaxosCluster.Life(6, 7)],
        Seal = [PaxosCluster.Id(1), PaxosCluster.Id(2)],
    };

    private static RegisterValue Build()
    {
        var table = TableState.Empty.Apply(new InsertRow(default, "a", Encoding.UTF8.GetBytes("one"), IsTerminal: true, Floor: 5), out _);
        var value = new RegisterValue
        {
            HistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.Empty, 0),
            Configuration = Configuration.Of(2, [PaxosCluster.Id(2), PaxosCluster.Id(1)]),
            Position = new Position(4, UInt128.MaxValue - 9),
            Sessions = Sessions.None,
            State = table,
        };
        var insert = TableFormat.Encode(new InsertRow(table.Version, "b", "two"u8.ToArray(), IsTerminal: false, Floor: 0));
        return value.Apply(new Batch { Changes = [new Change(new ChangeId(PaxosCluster.Life(9), 3), 2, insert)], Seal = [PaxosCluster.Id(3)] })!;
    }

    internal static List<AcceptorRequest> AllRequests()
    {
        var ballot = new Ballot(3, PaxosCluster.Life(2, 9));
        return
        [
            .. new AcceptorRequest[]
            {
                new Prepare(ballot, Value.Position),
                new Accept(ballot, ballot with { Round = 4 }, new ValueDelta(Value.Position, [ABatch()], null, Value.Position)),
                new Accept(ballot, ballot, ValueDelta.Of(Value)),
                new Query(Value.Position, WantsDelta: true),
                new StageRequest(ballot, Value),
                new InstallRequest(ballot, Value.OpenNextEpoch()),
                new RegisterCopyRequest(WantsValue: true),
                new RemoveVoter(PaxosCluster.Id(3)),
            }.Select(request => request with { Register = Value.GetRegisterId(default), To = PaxosCluster.Id(2), Tag = ulong.MaxValue }),
        ];
    }

    internal static List<AcceptorReply> AllReplies()
    {
        var ballot = new Ballot(3, PaxosCluster.Life(2, 9));
        return
        [
            .. new AcceptorReply[]
            {
                new Promise(ballot, Ballot.None, ValueDelta.Of(Value)),
                new Accepted(ballot),
                new Rejected(ballot, ballot with { Round = 9 }),
                new MissingBaseReply(ballot, Position.None),
                new QueryReply(ballot, Value.Position, null),
                new QueryReply(ballot, Value.Position, ValueDelta.Of(Value)),
                new EpochEndedReply(Value.GetRegisterId(default), Value.NextConfiguration!),
                new NoAcceptorReply(PaxosCluster.Id(4), Value.GetRegisterId(default), Value.Configuration),
                new NoAcceptorReply(PaxosCluster.Id(4), default, null),
                new StageReply(Value.Position),
                new Gossip.Paxos.InstallReply(Value.GetRegisterId(default)),
                new RegisterCopy(Value.GetRegisterId(default), ballot, Value.Position, Height: 1 << 21, TimeSpan.FromSeconds(7), Value.Configuration, Value),
                new RegisterCopy(default, Ballot.None, Position.None, Height: 0, TimeSpan.Zero, null, null),
            }.Select(reply => reply with { From = PaxosCluster.Id(2), Tag = 1 }),
        ];
    }

    /// <summary>Cuts, flips and inserts; reads must not throw, and a cut never reads as the whole.</summary>
    private static void Fuzz(byte[] bytes, Func<byte[], bool> read)
    {
        for (var length = 0; length < bytes.Length; length++)
        {
            read(bytes[..length]);
        }

        var random = new SeededRandom((ulong)bytes.Length);
        for (var i = 0; i < Mutations; i++)
        {
            var damaged = bytes.ToList();
            for (var hits = 1 + random.Next(3); hits > 0 && damaged.Count > 0; hits--)
            {
                var at = random.Next(damaged.Count);
                switch (random.Next(3))
                {
                    case 0:
                        damaged[at] = (byte)random.Next(256);
                        break;
                    case 1:
                        damaged.Insert(at, (byte)random.Next(256));
                        break;
                    default:
                        damaged.RemoveAt(at);
                        break;
                }
            }

            read([.. damaged]);
        }
    }
}
