using Gossip.Messaging;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Messaging.Relaying;

/// <summary>An established connection between two of three members drops or delays packets, and reports no error. In virtual time.</summary>
[Virtual]
public sealed class SilentLinkTests
{
    private const int Type = MessagingCluster.Type;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly MessagingCluster _cluster = MessagingCluster.Of(3);

    public SilentLinkTests() => _cluster.Nodes.ForEach(static node => node.Messages.HandleRequest(Type, static (context, _) => new(context.Payload)));

    public static TheoryData<bool, bool> Directions => new() { { true, true }, { true, false }, { false, true } };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private TestNode Near => _cluster.Nodes[0];

    private TestNode Middle => _cluster.Nodes[1];

    private TestNode Far => _cluster.Nodes[2];

    private long Relayed => Middle.Messages.Service.Counters.Relayed.Value;

    [Theory]
    [MemberData(nameof(Directions))]
    public async Task Requests_wait_once_and_return_to_the_direct_path_after_the_cut(bool there, bool back)
    {
        await CutAsync(there, back);

        await _cluster.Run(AskAsync(Near, Far, MaxDelay));
        await ConverseAsync();
        _cluster.Network.Cut = static (_, _, _) => false;
        await ConverseAsync();
        var relayed = Relayed;
        await ConverseAsync();

        Assert.Equal(relayed, Relayed);

        async Task ConverseAsync()
        {
            for (var i = 0; i < 3; i++)
            {
                await _cluster.Run(Task.WhenAll(AskAsync(Near, Far, Step), AskAsync(Far, Near, Step)));
                await PassAsync(TimeSpan.FromSeconds(6));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Directions))]
    public async Task Publications_arrive_once_and_in_order_beside_opposite_traffic(bool there, bool back)
    {
        const int Count = 16;
        List<int> handled = [];
        await _cluster.Run(Far.Topics.SubscribeAsync<int>("t", Handle, new SubscribeOptions { Ordering = MessageOrdering.BySender }, Token));
        await CutAsync(there, back);

        List<Task<PublishResult>> publications = [];
        List<Task> requests = [];
        for (var i = 0; i < Count; i++)
        {
            publications.Add(Near.Topics.PublishAsync("t", i, new SendOptions { Timeout = MaxDelay }, Token).AsTask());
            requests.Add(AskAsync(Far, Near, MaxDelay));
            await PassAsync(Step);
        }

        await _cluster.Run(Task.WhenAll(requests));
        Assert.All(await _cluster.Run(Task.WhenAll(publications)), static result => Assert.True(result.Succeeded));
        Assert.Equal(Enumerable.Range(0, Count), handled);

        ValueTask Handle(int number, MessageContext context, CancellationToken token)
        {
            handled.Add(number);
            return default;
        }
    }

    [Theory]
    [InlineData(MessageLimits.MaxPayloadSize)]
    [InlineData(MessageLimits.DefaultRelayBytes + PartFormat.PartSize)]
    public async Task Large_message_takes_the_relay(int size)
    {
        Far.Messages.Handle(Type, static (_, _) => default);
        await CutAsync(there: true, back: true);

        var options = new SendOptions { Timeout = MaxDelay, MayCompress = false };
        var result = await _cluster.Run(Near.Messages.SendAsync(Target.Node(Far.Id), Type, MessagePayload.FromBytes(new byte[size]), options, Token).AsTask());

        Assert.True(result.Succeeded, $"{result.Targets[0]}");
    }

    [Fact]
    public async Task Calls_with_short_timeouts_find_the_relay()
    {
        await CutAsync(there: true, back: true);
        for (var i = 0; i < MaxDelay / Step; i++)
        {
            await _cluster.Run(Task.WhenAny(AskAsync(Near, Far, Step)));
        }

        await _cluster.Run(AskAsync(Near, Far, Step));
    }

    [Fact]
    public async Task Cut_that_moves_to_the_relay_brings_the_direct_path_back()
    {
        await CutAsync(there: true, back: true);
        await _cluster.Run(AskAsync(Near, Far, MaxDelay));

        _cluster.Network.Cut = (from, to, _) => (from == Middle && to == Far.LocalEndpoint) || (from == Far && to == Middle.LocalEndpoint);

        await _cluster.Run(AskAsync(Near, Far, MaxDelay));
    }

    [Theory]
    [InlineData("slow request")]
    [InlineData("slow reply")]
    [InlineData("paused peer")]
    [InlineData("slow request to a released peer")]
    public async Task Delayed_frame_is_not_sent_again(string delay)
    {
        const int Size = 1000;
        await CutAsync(there: false, back: false);
        var (sender, receiver) = delay == "slow reply" ? (Far, Near) : (Near, Far);
        var (isPaused, isDelaying, copies) = (delay == "paused peer", true, 0);
        List<(TestNode From, NodeEndpoint To, byte[] Packet)> delayed = [];
        receiver.SlowSender = isPaused ? default : sender.LocalEndpoint;
        _cluster.Network.Cut = (from, to, packet) =>
        {
            if (delay.Contains("released", StringComparison.Ordinal) && packet is [.., 0x98, 0x01, _])
            {
                packet[^3] = 0xf8; // the field of a probe becomes an unknown one
            }

            if (isDelaying && to == receiver.LocalEndpoint && (isPaused || from == sender))
            {
                delayed.Add((from, to, packet));
                return true;
            }

            copies += packet.Length > Size ? 1 : 0;
            return false;
        };

        var asking = AskAsync(Near, Far, TimeSpan.FromMinutes(1), Size);
        await PassAsync(TimeSpan.FromSeconds(8));
        isDelaying = false;
        delayed.ForEach(one => _cluster.Network.Send(one.From, one.To, one.Packet, isFrame: true));
        await _cluster.Run(asking);
        await PassAsync(Step);
        var relayed = Relayed;
        await _cluster.Run(AskAsync(Near, Far, Step));

        Assert.Equal(2, copies); // the request and its reply
        Assert.Equal(relayed, Relayed);
    }

    private static Task<MessagePayload> AskAsync(TestNode from, TestNode to, TimeSpan timeout, int size = 1) =>
        from.Messages.RequestAsync(to.Id, Type, MessagePayload.FromBytes(new byte[size]), new RequestOptions { Timeout = timeout }, Token);

    private Task PassAsync(TimeSpan time) => _cluster.Run(Task.Delay(time, _cluster.Clock, Token));

    private async Task CutAsync(bool there, bool back)
    {
        await _cluster.Run(AskAsync(Near, Far, MaxDelay));
        await PassAsync(MaxDelay);
        Assert.Equal(0, Relayed);
        _cluster.Network.Cut = (from, to, _) => (there && from == Near && to == Far.LocalEndpoint) || (back && from == Far && to == Near.LocalEndpoint);
    }
}
