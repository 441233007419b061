using Gossip.Messaging;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>The orders in which a client can get publications from a stopping proxy and its successor.</summary>
[Virtual]
public sealed class ProxyReceiverTests
{
    private readonly MessagingCluster _cluster = MessagingCluster.Of(3);
    private readonly List<string> _delivered = [];
    private readonly ProxyReceiver _intake;
    private NodeInstance _proxy;

    public ProxyReceiverTests()
    {
        _proxy = Former;
        _intake = new ProxyReceiver(
            _cluster.Nodes[0],
            member => member == _proxy,
            (in _, in publication, answer) => _delivered.AddRange(answer is null ? [publication.Payload.ReadText()] : []),
            TestContext.Current.CancellationToken);
    }

    private NodeInstance Former => _cluster.Nodes[1].Self;

    private NodeInstance Successor => _cluster.Nodes[2].Self;

    [Fact]
    public void Copies_of_a_faster_successor_wait_and_are_dropped()
    {
        Move();
        Forward(Successor, "bbc", 2);
        Forward(Former, "ab", 1);
        _intake.EndMove(Former);
        Forward(Former, "b", 3);

        Assert.Equal("abbc", string.Concat(_delivered));
    }

    [Fact]
    public void Lagging_successor_repeats_nothing_from_before_the_move()
    {
        Forward(Former, "aa", 1);
        Move();
        Forward(Former, "a", 3);
        _intake.EndMove(Former);
        Forward(Successor, "aaa", 2);

        Assert.Equal("aaaa", string.Concat(_delivered));
    }

    [Fact]
    public async Task Publications_stop_waiting_for_a_former_proxy_that_is_silent()
    {
        var start = _cluster.Clock.GetTimestamp();
        Move();
        Forward(Successor, "a", 1);

        await _cluster.RunUntil(() => _delivered.Count > 0);

        Assert.True(_cluster.Clock.GetElapsedTime(start) >= ProxyReceiver.MaxHoldTime);
    }

    [Fact]
    public void Only_the_successor_counts_when_no_more_copies_are_remembered()
    {
        Move();
        Forward(Former, new string('a', PublicationDeduplicator.Capacity) + "b", 1);
        _intake.EndMove(Former);
        Forward(Successor, "ab", PublicationDeduplicator.Capacity);

        Assert.Equal(["b"], _delivered.Skip(PublicationDeduplicator.Capacity));
    }

    [Theory]
    [InlineData(NodeId.Size + 1)]
    [InlineData(NodeId.Size * (ClientProxies.MaxClients + 1))]
    public void Malformed_list_of_members_is_refused(int size) =>
        Assert.Throws<AnswerException>(() => MemberList.ReadOrRefuse(new MessageContext { Payload = MessagePayload.FromBytes(new byte[size]) }));

    private void Move()
    {
        _intake.BeginMove(Former);
        _proxy = Successor;
    }

    /// <summary>Forwards one publication for each letter, with consecutive numbers.</summary>
    private void Forward(NodeInstance proxy, string letters, int number)
    {
        foreach (var letter in letters)
        {
            _intake.OnPublication(
                new RoutedMessage(proxy, 0, default, MessageLimits.EmptyHeaders, default),
                new Publication("t", MessagingCluster.Type, MessagePayload.FromText($"{letter}"), GroupsOnly: false, []) { Number = (ulong)number++ });
        }
    }
}
