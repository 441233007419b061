using Gossip.Tests.Hostile;
using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics.Interests;

/// <summary>The subscriptions that nodes send to each other and store.</summary>
public class InterestTests
{
    private static readonly NodeInstance Ann = new(new NodeId(1), 5);
    private static readonly NodeInstance Bob = new(new NodeId(2), 5);

    [Fact]
    public void Version_rises_only_when_the_set_of_interests_changes()
    {
        var set = new InterestSet();
        Assert.Equal(0UL, set.Version);
        set.Add(new Interest("a", null));
        set.Add(new Interest("a", "g"));
        Assert.Equal(2UL, set.Version);
        set.Add(new Interest("a", null));
        set.Remove(new Interest("a", null));
        Assert.Equal((2UL, 2), (set.Version, set.Count)); // one is left
        set.Remove(new Interest("a", null));
        Assert.Equal((3UL, 1), (set.Version, set.Count));
        Assert.Equal(
            [("g", false), (null, true)],
            set.NextPage(new InterestRecipient(Bob)).Entries.TakeLast(2).Select(static change => (change.Interest.Group, change.IsWithdrawn)));
    }

    [Fact]
    public void Subscription_beyond_the_limit_throws_and_changes_nothing()
    {
        var many = new InterestSet();
        for (var i = 0; i < GossipTopics.MaxSubscriptions; i++)
        {
            many.Add(new Interest($"t.{i}", null));
        }

        var error = Assert.Throws<SubscriptionLimitException>(() => many.Add(new Interest("one.more", null)));
        Assert.Contains("at most 131072", error.Message, StringComparison.Ordinal);
        many.Add(new Interest("t.7", null)); // which is there already
        Assert.Equal(((ulong)GossipTopics.MaxSubscriptions, GossipTopics.MaxSubscriptions), (many.Version, many.Count));
    }

    [Fact]
    public void Page_of_the_longest_subscriptions_is_nearly_full_and_reads_back()
    {
        var large = new InterestSet();
        for (var i = 0; i < TopicLimits.MaxPageEntries; i++)
        {
            large.Add(new Interest($"{i}.".PadRight(TopicPattern.MaxBytes, 'x'), new string('g', TopicLimits.MaxGroupBytes)));
        }

        var page = large.NextPage(new InterestRecipient(Bob, default(InterestPosition)));
        var encoded = InterestFormat.Encode(page).Encoded;
        Assert.InRange(encoded.Length, TopicLimits.MaxPageBytes * 9 / 10, TopicLimits.MaxPageBytes);
        Assert.Equal(page.Entries, InterestFormat.Read(encoded.Span)!.Entries);
    }

    [Fact]
    public void Newer_interests_replace_older_ones_and_older_ones_are_ignored()
    {
        var known = new KnownInterests();
        known.Apply(Ann, InterestPage.List(2, [new Interest("a.*", null), new Interest("a.b", "g")]));
        known.Apply(Bob, InterestPage.List(1, [new Interest("a.>", "g")]));
        Assert.Equal([new Subscriber(Ann, null), new Subscriber(Ann, "g"), new Subscriber(Bob, "g")], Match(known, "a.b"));
        known.Apply(Ann, InterestPage.List(1, []));
        known.Apply(Ann, InterestPage.List(2, []));
        Assert.Equal(3, Match(known, "a.b").Length);
        known.Apply(Ann, InterestPage.List(3, [new Interest("c", null)]));
        Assert.Equal([new Subscriber(Bob, "g")], Match(known, "a.b"));
        Assert.Equal([new Subscriber(Ann, null)], Match(known, "c"));
        known.RetainOnly(life => life == Ann);
        Assert.Empty(Match(known, "a.b"));
        Assert.Equal(1, known.Count);
        Assert.Equal(0UL, known.PositionOf(Bob).Version);
        known.Apply(Bob, InterestPage.List(1, [new Interest("a.b", null)])); // back from the dead
        Assert.Single(Match(known, "a.b"));
    }

    [Fact]
    public void Interest_changes_apply_unless_earlier_ones_are_missing()
    {
        var set = new InterestSet();
        var known = new KnownInterests();
        set.Add(new Interest("a", null));
        set.Add(new Interest("b", "g"));
        Send(after: 0);
        Assert.Equal(2UL, known.PositionOf(Ann).Version);
        set.Remove(new Interest("a", null));
        set.Add(new Interest("c", null));
        Send(after: 3); // a gap
        Assert.Equal(2UL, known.PositionOf(Ann).Version);
        Send(after: 1);
        Send(after: 1);
        Assert.Equal(4UL, known.PositionOf(Ann).Version);
        Assert.Equal([0, 1, 1], new[] { "a", "b", "c" }.Select(topic => Match(known, topic).Length));

        void Send(ulong after) => known.Apply(Ann, set.NextPage(new InterestRecipient(Bob, new InterestPosition(after))));
    }

    [Fact]
    public void Turns_are_remembered_only_for_existing_queue_groups()
    {
        var known = new KnownInterests();
        Assert.Equal([0, 0], [known.NextRoundRobinIndex("g"), known.NextRoundRobinIndex("g")]);
        known.Apply(Ann, InterestPage.List(1, [new Interest("a", "g")]));
        Assert.Equal([0, 1, 2], [known.NextRoundRobinIndex("g"), known.NextRoundRobinIndex("g"), known.NextRoundRobinIndex("g")]);
        known.Apply(Ann, InterestPage.List(2, []));
        known.Apply(Ann, InterestPage.List(3, [new Interest("a", "g")]));
        Assert.Equal(0, known.NextRoundRobinIndex("g"));
    }

    [Fact]
    public void Malformed_or_oversized_interest_sets_are_refused()
    {
        Assert.False(Reads(Encode(1, [new Interest("a..b", null)])));
        Assert.False(Reads(Encode(1, [new Interest("", null)])));
        Assert.False(Reads(Encode(1, [new Interest("a", "")])));
        Assert.False(Reads(Encode(1, [new Interest("a", new string('g', TopicLimits.MaxGroupBytes + 1))])));
        Assert.False(Reads(Encode(1, [.. Enumerable.Range(0, TopicLimits.MaxPageEntries + 1).Select(i => new Interest($"t{i}", null))])));
        Assert.False(Reads(new byte[TopicLimits.MaxPageBytes * 2]));
        Assert.False(Reads(InterestFormat.Encode(InterestPage.List(1, [new Interest("a", null)]) with { Offset = GossipTopics.MaxSubscriptions }).Encoded));
        Assert.True(Reads(default)); // nothing, under version 0
        byte[] later = [.. Encode(1, [new Interest("a", null)]).Span, 0x7a, 0x01, 0x00];
        Assert.True(Reads(later));

        static bool Reads(ReadOnlyMemory<byte> bytes) => InterestFormat.Read(bytes.Span) is not null;
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Fuzzed_interests_neither_throw_nor_allocate_much()
    {
        byte[][] golden =
        [
            InterestFormat.Encode(7, new InterestPosition(1, 2, 3)).Encoded.ToArray(),
            Encode(3, [new Interest("orders.*.created", null), new Interest("orders.>", "billing")]).ToArray(),
            Encode(300, [.. Enumerable.Range(0, 40).Select(i => new Interest($"t.{i}", i % 2 == 0 ? "g" : null))]).ToArray(),
        ];
        var read = 0;
        Fuzz.Run("interests", golden, 4096, 128, input =>
        {
            if (InterestFormat.Read(input) is { } page)
            {
                read++;
                Assert.True(page.Entries.Length <= TopicLimits.MaxPageEntries);
                foreach (var (interest, _) in page.Entries)
                {
                    Assert.Null(TopicSyntax.FindError(interest.Pattern, isPattern: true, out _));
                }
            }
        });
        Assert.True(read > 100);
    }

    [Fact]
    public void Publication_reads_back_with_the_duties_of_the_reading_node()
    {
        var payload = MessagePayload.FromText("tea");
        var encoded = new Publication("orders.eu", 300, payload, GroupsOnly: true, [new("g", Ann.Id), new("h", Bob.Id), new("i", Ann.Id)]).Encode();
        Assert.True(Publication.TryRead(encoded, Ann.Id, out var read));
        Assert.Equal(("orders.eu", 300, true), (read.Topic, read.Type, read.GroupsOnly));
        Assert.Equal("tea", read.Payload.ReadText());
        Assert.Equal([new GroupRecipient("g", Ann.Id), new GroupRecipient("i", Ann.Id)], read.GroupRecipients);
        Assert.True(encoded.Span.Overlaps(read.Payload.Encoded.Span)); // no copy

        Assert.True(Publication.TryRead(new Publication("t", 300, MessagePayload.Empty, false, []).Encode(), Ann.Id, out read));
        Assert.Equal((0, false, default), (read.Payload.Size, read.GroupsOnly, read.Origin));
        Assert.True(Publication.TryRead(new Publication("t", 300, payload, false, []) { Origin = Bob }.Encode(), Ann.Id, out read));
        Assert.Equal(Bob, read.Origin);
        Assert.False(Publication.TryRead(new Publication("t.*", 300, payload, false, []).Encode(), Ann.Id, out _));
        Assert.False(Publication.TryRead(new Publication("t", MessageTypeNumber.FirstLibrary - 1, payload, false, []).Encode(), Ann.Id, out _));
        Assert.False(Publication.TryRead(new Publication("t", 300, payload, false, [new("", Bob.Id)]).Encode(), Ann.Id, out _));
        Assert.False(Publication.TryRead(default, Ann.Id, out _));
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Fuzzed_publications_neither_throw_nor_allocate_much()
    {
        byte[][] golden =
        [
            new Publication("orders.eu.created", 300, MessagePayload.FromText("hello"), false, []).Encode().ToArray(),
            new Publication("orders", 64, MessagePayload.FromBytes(new byte[20]), true, [new("billing", Ann.Id), new("mail", Bob.Id)]) { Origin = Bob }
                .Encode()
                .ToArray(),
        ];
        var read = 0;
        Fuzz.Run("publication", golden, 4096, 64, input =>
        {
            if (Publication.TryRead(input.ToArray(), Ann.Id, out var publication))
            {
                read++;
                Assert.Null(TopicSyntax.FindError(publication.Topic, isPattern: false, out _));
                foreach (var duty in publication.GroupRecipients)
                {
                    Assert.True(duty.Node == Ann.Id);
                }
            }
        });
        Assert.True(read > 100);
    }

    private static ReadOnlyMemory<byte> Encode(ulong version, Interest[] interests) => InterestFormat.Encode(InterestPage.List(version, interests)).Encoded;

    private static Subscriber[] Match(KnownInterests known, string topic)
    {
        List<Subscriber> found = [];
        known.Match(topic, found);
        return [.. found.OrderBy(subscriber => subscriber.Node.Id).ThenBy(subscriber => subscriber.Group, StringComparer.Ordinal)];
    }
}
