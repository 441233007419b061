using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>A sender and a download of a real store. <see cref="RegisterSimulationTests"/> plays whole engines.</summary>
public sealed class StateTransferTests
{
    private static readonly TransferTiming Timing = new() { ChunkBytes = 1000 };
    private static readonly NodeInstance Receiver = PaxosCluster.Life(2);
    private static readonly RegisterValue Earlier = ValueOf(1, CoordinationState.Empty, Enumerable.Range(0, 50));
    private static readonly RegisterValue Later = ValueOf(2, (CoordinationState)Earlier.State, [7]);

    private readonly StateSender _sender = new(Timing, CoordinationState.Empty);

    [Fact]
    public void Transfer_resumes_at_the_chunk_that_was_lost()
    {
        _sender.Offer(Instant.Zero, Earlier);
        var (download, losses) = (Begin(1, Earlier.Position), new Random(1));
        List<long> sent = [];
        while (download.Result is null)
        {
            var chunk = Fetch(download.CreateRequest())!;
            sent.Add(chunk.Index);
            Assert.InRange(chunk.Bytes.Length, 0, Timing.ChunkBytes);
            Assert.True(losses.Next(2) == 0 || download.TryAdd(Instant.Zero, chunk));
        }

        Assert.Equal(sent.Order(), sent);
        AssertSame(Earlier, download);
    }

    [Fact]
    public void Second_transfer_sends_only_the_difference()
    {
        _sender.Offer(Instant.Zero, Earlier);
        var first = Run(Begin(1, Earlier.Position));
        _sender.Offer(Instant.Zero, Later);

        var second = Run(Begin(2, Later.Position, (Earlier.Position, first.Result!)));

        AssertSame(Later, second);
        Assert.InRange(second.Bytes, 1, first.Bytes / 10);
    }

    [Fact]
    public void Sender_without_the_requested_state_sends_its_latest()
    {
        _sender.Offer(Instant.Zero, Later);

        AssertSame(Later, Run(Begin(1, Earlier.Position)));
    }

    [Fact]
    public void Late_request_of_an_earlier_transfer_does_not_end_the_current_one()
    {
        _sender.Offer(Instant.Zero, Earlier);
        var download = Begin(2, Earlier.Position);
        Assert.True(download.TryAdd(Instant.Zero, Fetch(download.CreateRequest())!));

        Assert.Null(Fetch(Begin(1, Earlier.Position).CreateRequest()));
        AssertSame(Earlier, Run(download));
    }

    [Fact]
    public void Download_fails_on_a_refusal_an_unknown_basis_an_early_end_or_an_endless_piece()
    {
        var chunk = new StateChunk(Earlier.Position, Position.None, 0, new byte[1024 * 1024], EndsPiece: false);
        var endless = Begin(1, Earlier.Position);

        Assert.False(Begin(1, Earlier.Position).TryAdd(Instant.Zero, Fetch(endless.CreateRequest())!));
        Assert.False(Begin(1, Earlier.Position).TryAdd(Instant.Zero, chunk with { Base = Later.Position }));
        Assert.False(Begin(1, Earlier.Position).TryAdd(Instant.Zero, chunk with { Bytes = default }));
        Assert.Equal(IRegisterState.MaxPieceBytes / chunk.Bytes.Length, Enumerable.Range(0, 100).TakeWhile(_ => endless.TryAdd(Instant.Zero, chunk)).Count());
    }

    [Fact]
    public void Placeholder_is_read_only_in_messages_of_this_version()
    {
        var (format, bytes) = (new CoordinationFormat(TimeSpan.FromSeconds(1)), StatePlaceholder.Instance.Save());

        Assert.False(format.TryRead(bytes.Span, out _));
        Assert.True(new ValueFormat(format).StatesInMessages.TryRead(bytes.Span, out _));
    }

    [Fact]
    public void Stopping_voter_waits_for_one_that_is_catching_up()
    {
        var (timing, register) = (new VoterTiming(), new RegisterId(Guid.NewGuid(), 1));
        var (shutdown, other) = (new ShutdownQuorumCheck(timing), Earlier.Configuration.Acceptors[0]);
        var caughtUpAt = 10 * timing.CatchUpTimeout.Ticks;
        List<(NodeId To, AcceptorRequest Request)> requests = [];

        var now = 0L;
        bool? keepsVote;
        for (; (keepsVote = shutdown.Update(new Instant(now), register, 1, [other], requests)) is null; now += timing.ShutdownCheckPeriod.Ticks / 2)
        {
            shutdown.OnReply(
                new Instant(now),
                new QueryReply(Ballot.None, Position.None, null) { From = other, Tag = requests[^1].Request.Tag, IsCatchingUp = now < caughtUpAt });
        }

        Assert.True(keepsVote);
        Assert.True(now > caughtUpAt);
    }

    private static RegisterValue ValueOf(long revision, CoordinationState before, IEnumerable<int> keys) => new()
    {
        HistoryId = default,
        Configuration = Configuration.Of(1, [new AcceptorId(PaxosCluster.Life(1).Id, Guid.NewGuid())]),
        Position = new Position(revision, default),
        Sessions = Sessions.None,
        State =
            before.Apply(new WriteStore([], [.. keys.Select(key => new SetEntry($"{key}", PayloadKind.Bytes, new byte[1000]))]), out _) with { IsLarge = true },
    };

    private static StateDownload Begin(ulong tag, Position target, params (Position, IRegisterState)[] bases) =>
        new(PaxosCluster.Life(1).Id, tag, target, [.. bases], CoordinationState.Empty, startedAt: Instant.Zero);

    private static void AssertSame(RegisterValue value, StateDownload download)
    {
        Assert.Equal(value.Position, download.Target);
        Assert.Equal(value.State.PiecesSince(CoordinationState.Empty), download.Result!.PiecesSince(CoordinationState.Empty));
    }

    private StateChunk? Fetch(FetchChunk request) => _sender.OnFetch(Instant.Zero, Receiver, request, static _ => null);

    private StateDownload Run(StateDownload download)
    {
        while (download.Result is null)
        {
            Assert.True(download.TryAdd(Instant.Zero, Fetch(download.CreateRequest())!));
        }

        return download;
    }
}
