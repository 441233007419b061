using System.Collections.Concurrent;
using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Tests the lanes that a member opens to its clients.</summary>
[Virtual]
public sealed class ClientLaneTests
{
    private static readonly SendOptions Patient = new() { Timeout = TimeSpan.FromMinutes(5) };

    private readonly MessagingCluster _cluster = MessagingCluster.Of(2);
    private readonly ConcurrentQueue<string> _handled = [];
    private readonly TestNode _member;
    private readonly TestNode _client;

    public ClientLaneTests()
    {
        (_member, _client) = (_cluster.Nodes[0], _cluster.Nodes[1]);
        (_client.IsClient, _member.Client) = (true, _client.Self);
        _cluster.Publish();
        _client.Messages.Handle(
            MessagingCluster.Type,
            (context, _) =>
            {
                _handled.Enqueue(context.ReadText());
                return default;
            },
            new HandlerOptions { Ordering = MessageOrdering.BySender });
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task First_message_takes_a_lane()
    {
        Announce(_client.Self);

        Assert.True((await _cluster.Run(SendAsync("a"))).Succeeded);
        Assert.Contains(_client.Id, _member.Messages.Service.ClientPeers);
    }

    [Fact]
    public async Task Disconnected_client_is_unreachable_at_once_and_can_return()
    {
        Announce(_client.Self);
        await _cluster.Run(SendAsync("a"));
        _member.Client = null;
        _cluster.Publish();

        var refused = SendAsync("b");
        Assert.True(refused.IsCompleted);
        Assert.Equal(SendOutcome.Unreachable, Assert.Single((await refused).Targets).Outcome);

        _member.Client = _client.Self;
        await _cluster.Run(SendAsync("c"));
        Assert.Equal(["a", "c"], _handled);
    }

    [Fact]
    public void Memory_of_a_burst_is_freed_after_the_client_has_disconnected()
    {
        var table = CreateTable();
        var peer = Connect(table, 0);
        for (var i = 0; i < 100; i++)
        {
            var message = new LaneMessage(MessageMode.Reliable, MessagingCluster.Type, MessagePayload.Empty, Patient.Timeout);
            peer.Begin(new PostedCall { Timeout = Patient.Timeout }, message, QueueFullMode.Fail, table.Now);
        }

        peer.Abandon();
        table.OnRoutingChanged(new(_member.View));
        Assert.True(peer.HasSpareMemory);

        _member.Client = null;
        table.OnRoutingChanged(new(_member.View));
        Assert.False(peer.HasSpareMemory);
    }

    [Fact]
    public void Lanes_of_former_clients_are_bounded()
    {
        const int Limit = 8192;
        var table = CreateTable();
        for (var i = 0; i < Limit + 10; i++)
        {
            Connect(table, i);
        }

        Assert.InRange(table.KnownPeers, 1, Limit);
    }

    [Fact]
    public async Task Repeated_frame_of_a_forgotten_client_is_not_handled_again()
    {
        var handled = 0;
        using var handler = _member.Messages.HandleInline(MessagingCluster.Type, (_, _) => handled++);
        List<byte[]> packets = [];
        _cluster.Network.Cut = (_, _, packet) =>
        {
            packets.Add(packet);
            return false;
        };
        await SendToMemberAsync();
        await ForgetClientAsync();

        _cluster.Network.Send(_client, _member.LocalEndpoint, packets[0], isFrame: true);

        Assert.True((await SendToMemberAsync()).Succeeded);
        Assert.Equal(2, handled);

        Task<SendResult> SendToMemberAsync() =>
            _cluster.Run(_client.Messages.SendAsync(Target.Node(_member.Id), MessagingCluster.Type, MessagePayload.Empty, Patient, Token).AsTask());
    }

    [Fact]
    public async Task Numbers_of_calls_to_a_forgotten_client_are_not_reused()
    {
        ConcurrentQueue<ulong> numbers = [];
        using var handler = _client.Messages.HandleRequest(MessagingCluster.Type, (context, _) =>
        {
            numbers.Enqueue(context.Id);
            return new(MessagePayload.Empty);
        });
        Announce(_client.Self);

        await _cluster.Run(_member.Messages.RequestAsync(_client.Id, MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token));
        await ForgetClientAsync();
        await _cluster.Run(_member.Messages.RequestAsync(_client.Id, MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token));

        Assert.Equal([1UL, 2UL], numbers);
    }

    private async Task ForgetClientAsync()
    {
        await _cluster.Run(Task.Delay(TimeSpan.FromSeconds(5), _cluster.Clock, Token)); // for the last acknowledgement
        _cluster.Clock.Advance(TimeSpan.FromMinutes(2));
        _member.Messages.Service.Forget(new HashSet<NodeInstance> { _client.Self });
        Assert.Equal(0, _member.Messages.Service.KnownPeers);
    }

    private LaneTable CreateTable() =>
        new(_member, new(_member), new Relay(_member, bytesPerSecond: 0, new(), null!, null!), new(), new(), FlowDefaults.Resolve(new(), hasOrleans: false));

    private LanePeer Connect(LaneTable table, int number)
    {
        var client = new NodeInstance(new NodeId((UInt128)(number + 1000)), 1);
        _member.Client = client;
        Announce(client);
        return Assert.IsType<LanePeer>(table.Find(new Target.Recipient(client, null, IsClient: true)));
    }

    private void Announce(NodeInstance client) => _member.ClientDirectory.OnSeen(client, default, polls: false);

    private Task<SendResult> SendAsync(string text) =>
        _member.Messages.SendAsync(Target.Node(_client.Id), MessagingCluster.Type, MessagePayload.FromText(text), Patient, Token).AsTask();
}
