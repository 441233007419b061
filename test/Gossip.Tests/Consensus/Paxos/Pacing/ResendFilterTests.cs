using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class ResendFilterTests
{
    private static readonly NodeId Peer = new(2);
    private static readonly RegisterValue Value = CreateLargeValue();

    private static readonly Dictionary<string, (AcceptorRequest Request, AcceptorReply Reply)> Exchanges = new()
    {
        ["prepare"] = (new Prepare(default, Position.None), new Promise(default, default, ValueDelta.Of(Value))),
        ["accept"] = (new Accept(default, default, ValueDelta.Of(Value)), new Accepted(default)),
        ["stage"] = (new StageRequest(default, Value), new StageReply(Value.Position)),
        ["install"] = (new InstallRequest(default, Value), new InstallReply(default)),
        ["read"] = (new Query(Position.None, WantsDelta: true), new QueryReply(default, Value.Position, null)),
        ["page"] = (new Inquiry(default), new InquiryReply(default)),
        ["chunk"] = (new FetchChunk(Value.Position, [], 0), new StateChunk(Value.Position, default, 0, default, EndsPiece: true)),
        ["copy"] = (new RegisterCopyRequest(WantsValue: true), new RegisterCopy(default, default, default, 0, default, null, Value)),
    };

    private readonly List<(NodeId To, AcceptorRequest Request)> _outgoing = [];
    private readonly ResendFilter _filter;

    public ResendFilterTests() => _filter = new ResendFilter(new NodeId(1), _outgoing);

    public static TheoryData<string> Kinds => [.. Exchanges.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Slow_request_is_sent_once(string kind)
    {
        var (request, reply) = Exchanges[kind];
        Assert.Equal(request.Tag, Send(request).Tag);
        var fence = Send(request);

        _filter.OnReply(Peer, reply);
        Answer(fence);

        Assert.NotEqual(request.Tag, fence.Tag);
        Assert.True(fence is { KeepsOrder: true } and (Query { WantsDelta: false } or RegisterCopyRequest { WantsValue: false } or FetchChunk { Index: 1 }));
        Assert.Empty(_outgoing);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Lost_request_is_sent_once_more_however_many_fences_return(string kind)
    {
        var request = Exchanges[kind].Request;
        Send(request);
        AcceptorRequest[] fences = [Send(request), Send(request), Send(request)];

        Answer(fences[0]);
        _filter.Filter(0);
        Assert.Equal(request.Tag, Assert.Single(_outgoing).Request.Tag);
        _outgoing.Clear();
        Send(request);
        Array.ForEach(fences, Answer);

        Assert.Empty(_outgoing);
    }

    [Fact]
    public void Request_on_a_lost_connection_is_repeated_at_once()
    {
        Send(Exchanges["accept"].Request);
        _filter.OnConnectionLost(Peer);

        Assert.IsType<Accept>(Send(Exchanges["accept"].Request));
    }

    [Fact]
    public void Small_round_overtakes_no_large_one()
    {
        var small = new Accept(default, default, new ValueDelta(Value.Position, [], null, Value.Position)) { Tag = 1 };
        Send(Exchanges["accept"].Request);
        Assert.True(Send(small).KeepsOrder);

        _filter.OnReply(Peer, Exchanges["accept"].Reply);
        Assert.False(Send(small).KeepsOrder);
    }

    private static RegisterValue CreateLargeValue()
    {
        var opening = new PaxosCluster(acceptors: 3, seats: 3).Opening;
        return opening.WithState(opening.State.Apply([.. Enumerable.Repeat((byte)'a', 2 * SlowLinkLimits.SmallBytes)], out _));
    }

    private void Answer(AcceptorRequest fence) => _filter.OnReply(Peer, new QueryReply(default, default, null) { Tag = fence.Tag });

    private AcceptorRequest Send(AcceptorRequest request)
    {
        _outgoing.Add((Peer, request with { Register = Value.GetRegisterId(default) }));
        _filter.Filter(0);
        var sent = Assert.Single(_outgoing).Request;
        _outgoing.Clear();
        return sent;
    }
}
