using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>Nodes with subscriptions of many pages. The clock stands still, so no retry adds bytes.</summary>
[Virtual]
public sealed class ManySubscriptionsTests
{
    private const int Many = 10_000;

    /// <summary>The 15 bytes of a pattern, its fields, and its share of the packets.</summary>
    private const int BytesEach = 25;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true };
    private readonly TestNode _first;
    private long _bytes;

    public ManySubscriptionsTests()
    {
        _first = _cluster.Add([]);
        _cluster.Network.Cut = (_, _, packet) =>
        {
            Interlocked.Add(ref _bytes, packet.Length);
            return false;
        };
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Subscribing_and_disposing_at_once_cost_bytes_in_proportion(bool isClient)
    {
        var subscriber = _cluster.Add([]);
        (subscriber.IsClient, _first.Client) = (isClient, isClient ? subscriber.Self : null);
        _cluster.Publish();
        var subscriptions = await SubscribeAsync(subscriber, 0, Many);
        Assert.InRange(Interlocked.Exchange(ref _bytes, 0), Many, Many * BytesEach);
        Assert.Equal("1 1 0", await PublishAsync(_first, 0, Many - 1, Many));

        await _cluster.Run(Task.WhenAll(subscriptions.Skip(1).Select(static one => one.DisposeAsync().AsTask())));
        Assert.InRange(_bytes, 1, Many * BytesEach);
        Assert.Equal("1 0 0", await PublishAsync(_first, 0, 1, Many - 1));
    }

    [Fact]
    public async Task First_publication_of_a_new_member_waits_for_all_pages()
    {
        await SubscribeAsync(_first, 0, Many);
        var late = _cluster.Add([]);
        Assert.Equal("1 1 0", await PublishAsync(late, Many - 1, 0, Many));
        Assert.InRange(_bytes, Many, Many * BytesEach);
    }

    [Fact]
    public async Task First_publication_waits_longer_than_a_second_while_pages_arrive()
    {
        await SubscribeAsync(_first, 0, Many);
        var late = _cluster.Add([]);
        var options = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };
        var publishing = late.Topics.PublishAsync(TopicOf(Many - 1), MessagingCluster.Type, MessagePayload.Empty, options, Token).AsTask();
        for (var page = 1; page <= 8; page++)
        {
            await _cluster.RunUntil(() => Interlocked.Read(ref _bytes) > page * 1024 * 15);
            _cluster.Clock.Advance(TimeSpan.FromMilliseconds(200));
        }

        Assert.Single((await _cluster.Run(publishing)).Targets);
    }

    [Fact]
    public async Task Member_fetches_only_what_it_missed_while_it_was_suspected()
    {
        const int Missed = 2500;
        var other = _cluster.Add([]);
        await SubscribeAsync(_first, 0, Many);
        Assert.Equal("1", await PublishAsync(other, 0));
        other.State = MemberState.Suspect;
        _cluster.Publish();
        _bytes = 0;
        await SubscribeAsync(_first, Many, Missed);
        other.State = MemberState.Alive;
        _cluster.Publish();
        await _cluster.RunUntil(() => other.Topics.KnownVersionOf(_first.Self) == Many + Missed);
        Assert.InRange(_bytes, Missed, Missed * BytesEach);
        Assert.Equal("1 1 0", await PublishAsync(other, 0, Many + Missed - 1, Many + Missed));
    }

    [Fact]
    public async Task Member_fetches_everything_again_after_a_partition()
    {
        var other = _cluster.Add([]);
        var before = await SubscribeAsync(_first, 0, Many);
        other.See(100, [other]);
        _first.See(100, [_first]);
        await _cluster.RunUntil(() => other.Topics.KnownMemberCount == 0);
        await _cluster.Run(Task.WhenAll(before.Take(Many / 2).Select(static one => one.DisposeAsync().AsTask())));
        _bytes = 0;
        _first.See(101, _cluster.Nodes);
        other.See(101, _cluster.Nodes);
        await _cluster.RunUntil(() => other.Topics.KnownVersionOf(_first.Self) == Many + (Many / 2));
        Assert.InRange(_bytes, Many / 2, Many / 2 * BytesEach);
        Assert.Equal("0 1 1", await PublishAsync(other, (Many / 2) - 1, Many / 2, Many - 1));
    }

    private static string TopicOf(int number) => $"user.{number:00000}.mail";

    private Task<IAsyncDisposable[]> SubscribeAsync(TestNode node, int first, int count) => _cluster.Run(
        Task.WhenAll(Enumerable.Range(first, count).Select(i => node.Topics.SubscribeAsync(TopicOf(i), static (_, _) => default, cancellationToken: Token))));

    /// <summary>Publishes to each topic, and returns the numbers of subscribers.</summary>
    private async Task<string> PublishAsync(TestNode publisher, params int[] topics)
    {
        List<int> targets = [];
        foreach (var topic in topics)
        {
            var result = await _cluster.Run(
                publisher.Topics.PublishAsync(TopicOf(topic), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token).AsTask());
            Assert.True(result.Succeeded, result.ToString());
            targets.Add(result.Targets.Length);
        }

        return string.Join(' ', targets);
    }
}
