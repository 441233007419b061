using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics.Interests;

/// <summary>The pages that <c>InterestSet</c> writes and <c>InterestReplica</c> reads, without nodes.</summary>
public class InterestPageTests
{
    private const int Many = 100_000;

    private readonly InterestSet _set = new();
    private readonly InterestRecipient _recipient = new(default);
    private readonly Copy _copy = new();
    private long _entries;

    [Theory]
    [InlineData(1)]
    [InlineData(3000)]
    [InlineData(Many)]
    [Slow]
    public void Adding_and_removing_many_sends_each_change_at_most_once(int changesAtOnce)
    {
        ChangeAll(interest => _set.Add(interest));
        Assert.Equal((Many, Many), (_copy.Count, _entries));
        _entries = 0;
        ChangeAll(interest => _set.Remove(interest));
        Assert.Equal(0, _copy.Count);
        Assert.InRange(_entries, 0, Many);

        void ChangeAll(Action<Interest> change)
        {
            foreach (var chunk in Enumerable.Range(0, Many).Chunk(changesAtOnce))
            {
                Array.ForEach(chunk, i => change(new Interest($"t.{i}", null)));
                CatchUp();
            }
        }
    }

    [Fact]
    public void Late_node_gets_the_list_once_while_the_set_changes()
    {
        const int Count = 5000;
        var next = 0;
        for (; next < Count; next++)
        {
            _set.Add(new Interest($"t.{next}", null));
        }

        while (next < 4 * Count)
        {
            Replace();
        }

        Send(); // asks whether the node reads pages
        for (var page = 0; page < 20; page++)
        {
            Send();
            Replace();
        }

        Send();
        Assert.Equal(new InterestPosition(_set.Version), _copy.Position);
        Assert.Equal(Count + (2 * 20), _entries);

        void Replace()
        {
            _set.Remove(new Interest($"t.{next - Count}", null));
            _set.Add(new Interest($"t.{next++}", null));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Slow]
    public void Late_and_repeated_pages_never_drop_a_confirmed_subscription(int seed)
    {
        var random = new Random(seed);
        var all = Enumerable.Range(0, 1500).Select(static i => new Interest($"{i}.".PadRight(TopicPattern.MaxBytes, 'x'), null)).ToArray(); // several pages
        Dictionary<Interest, ulong> addedIn = [];
        List<InterestPage> sent = [];
        for (var step = 0; step < 400; step++)
        {
            for (var changes = random.Next(12) == 0 ? 2000 : random.Next(5); changes > 0; changes--)
            {
                var interest = all[random.Next(all.Length)];
                if (addedIn.Remove(interest))
                {
                    _set.Remove(interest);
                }
                else
                {
                    _set.Add(interest);
                    addedIn[interest] = _set.Version;
                }
            }

            sent.Add(_set.NextPage(random.Next(2) == 0 ? _recipient : new InterestRecipient(default, _copy.Position)));
            var page = sent[^(random.Next(3) == 0 ? random.Next(1, Math.Min(sent.Count, 20) + 1) : 1)];
            _copy.Apply(page);
            if (random.Next(4) > 0)
            {
                _recipient.OnReply(page, _copy.Position);
            }

            Assert.DoesNotContain(addedIn, pair => pair.Value <= _copy.Position.Version && !_copy.Interests.Contains(pair.Key));
            Assert.True(_copy.Position.Version < _set.Version || _copy.Interests.SetEquals(addedIn.Keys), $"step {step}");
        }

        CatchUp();
        Assert.True(_copy.Interests.SetEquals(addedIn.Keys));
        Assert.Contains(sent, static page => page is { Offset: > 0, HasMore: true });
    }

    [Fact]
    [Slow]
    public void Peer_cannot_make_a_copy_grow_without_bound()
    {
        const int Page = TopicLimits.MaxPageEntries;
        for (var first = 0; first < TopicLimits.MaxSubscriptions; first += Page)
        {
            Assert.True(_copy.Apply(PageOf((ulong)(first + Page), first) with { IsChanges = true }));
        }

        Assert.False(_copy.Apply(PageOf(TopicLimits.MaxSubscriptions + Page, -Page) with { IsChanges = true }));
        Assert.Equal(TopicLimits.MaxSubscriptions, _copy.Count);
        for (var first = TopicLimits.MaxSubscriptions; first <= 2 * TopicLimits.MaxSubscriptions; first += Page)
        {
            _copy.Apply(PageOf((ulong)(first + Page), first) with { HasMore = true }); // lists that never end
            Assert.InRange(_copy.Count, Page, 2 * TopicLimits.MaxSubscriptions);
        }

        static InterestPage PageOf(ulong version, int first) =>
            InterestPage.List(version, Enumerable.Range(first, Page).Select(static i => new Interest($"{i}", null)));
    }

    private void CatchUp()
    {
        for (var pages = 0; _copy.Position.Version < _set.Version; pages++)
        {
            Assert.InRange(pages, 0, 200);
            Send();
        }
    }

    private void Send()
    {
        var page = InterestFormat.Read(InterestFormat.Encode(_set.NextPage(_recipient)).Encoded.Span)!;
        _entries += page.Entries.Length;
        _copy.Apply(page);
        _recipient.OnReply(page, _copy.Position);
    }

    private sealed class Copy : InterestReplica
    {
        public HashSet<Interest> Interests { get; } = [];

        protected override void OnAdding(in Interest interest) => Assert.True(Interests.Add(interest));

        protected override void OnRemoved(in Interest interest) => Assert.True(Interests.Remove(interest));
    }
}
