using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics.Interests;

/// <summary>The pages that <c>InterestSet</c> writes and <c>InterestCopy</c> reads, without nodes.</summary>
public class InterestPageTests
{
    private const int Many = 100_000;

    private readonly InterestSet _set = new();
    private readonly InterestRecipient _recipient = new(default, readsChanges: true);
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

            sent.Add(_set.NextPage(random.Next(2) == 0 ? _recipient : InterestRecipient.Asking(default, _copy.Position)));
            var page = sent[^(random.Next(3) == 0 ? random.Next(1, Math.Min(sent.Count, 20) + 1) : 1)];
            _copy.Apply(page);
            if (random.Next(4) > 0)
            {
                _recipient.OnReply(page, _copy.Position, 0);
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

    [Theory]
    [InlineData("users.{0}.mail", null, "users.>")]
    [InlineData("{0}", null, ">")]
    [InlineData("a.b.*.{0}", "g", "a.b.*.>")]
    public void Node_without_pages_gets_a_cover_until_the_set_fits_again(string format, string? group, string cover)
    {
        var released = InterestRecipient.Asking(default, position: null);
        var other = new Interest("jobs.*", group is null ? "workers" : null);
        var many = Enumerable.Range(0, 3000).Select(i => new Interest(format.Replace("{0}", $"{i}", StringComparison.Ordinal), group)).ToArray();
        Array.ForEach(many, interest => _set.Add(interest));
        Assert.Equal([new Interest(cover, group)], Given());
        _set.Add(other);
        Assert.Equal([new Interest(cover, group), other], Given());
        _set.Remove(other);
        Assert.Equal([new Interest(cover, group)], Given());
        Array.ForEach(many[1..], interest => _set.Remove(interest));
        Assert.Equal([many[0]], Given());

        HashSet<Interest> Given() => [.. _set.NextPage(released).Entries.Select(static entry => entry.Interest)];
    }

    [Fact]
    public void Node_that_has_a_cover_gets_no_changes_before_the_exact_list()
    {
        for (var i = 0; i <= TopicLimits.MaxPageEntries; i++)
        {
            _set.Add(new Interest($"t.{i}", null));
        }

        Assert.Equal((0UL, false, 0), SendToReleased()); // asks whether it reads pages
        Assert.Equal((1025UL, false, 1), SendToReleased());
        _set.Remove(new Interest("t.0", null));
        Assert.Equal((1026UL, false, 1024), SendToReleased());
        _set.Remove(new Interest("t.1", null));
        Assert.Equal((1027UL, true, 1), SendToReleased());

        (ulong Version, bool IsChanges, int Entries) SendToReleased()
        {
            var page = _set.NextPage(_recipient);
            _recipient.OnReply(page, position: null, page.Version);
            return (page.Version, page.IsChanges, page.Entries.Length);
        }
    }

    [Fact]
    public void Cover_of_too_many_queue_groups_has_a_group_that_names_the_remedy()
    {
        var cover = new InterestCover(Enumerable.Range(0, 2000).Select(static i => new Interest("t", $"g{i}")).Append(new Interest("u", null)));
        var read = InterestFormat.Read(InterestFormat.Encode(InterestPage.List(1, cover.Interests)).Encoded.Span);
        Assert.Equal([new Interest("u", null), new Interest(">", InterestCover.OverflowGroup)], read!.Entries.Select(static entry => entry.Interest));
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
        _recipient.OnReply(page, _copy.Position, 0);
    }

    private sealed class Copy : InterestCopy
    {
        public HashSet<Interest> Interests { get; } = [];

        protected override void OnAdding(in Interest interest) => Assert.True(Interests.Add(interest));

        protected override void OnRemoved(in Interest interest) => Assert.True(Interests.Remove(interest));
    }
}
