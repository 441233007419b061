using System.Runtime.InteropServices;

namespace Gossip.Topics;

/// <summary>
/// One page of wider patterns that match every topic that a larger set of subscriptions matches, such as <c>users.&gt;</c> for <c>users.1</c> and
/// <c>users.2</c>. It is for nodes of 0.1 and 0.2, which accept only one page. Not thread-safe.
/// </summary>
internal sealed class InterestCover
{
    /// <summary>
    /// Stands for queue groups that are too many for a page. No subscription has this name, so the publisher gets a failure that quotes it.
    /// </summary>
    public const string OverflowGroup = "(too many queue groups: upgrade the publishing node)";

    /// <summary>The most patterns without a queue group. They are few, because each change sends the whole cover.</summary>
    private const int MaxUngrouped = 64;

    /// <summary>Leaves most of the page to queue groups. A wider pattern draws a group's publications away from the nodes that can handle them.</summary>
    private const int MaxUngroupedBytes = 4 << 10;

    private readonly Part _ungrouped = new(MaxUngrouped, MaxUngroupedBytes);
    private readonly Part _grouped = new(TopicLimits.MaxPageEntries - MaxUngrouped, TopicLimits.MaxPageBytes - MaxUngroupedBytes);

    public InterestCover(IEnumerable<Interest> interests)
    {
        foreach (var interest in interests)
        {
            Apply(new InterestChange(interest, IsWithdrawn: false));
        }
    }

    public IEnumerable<Interest> Interests =>
        _ungrouped.Interests.Concat(_grouped.Fits ? _grouped.Interests : [new Interest(TopicSyntax.MultiLevelWildcard, OverflowGroup)]);

    public void Apply(in InterestChange change) => (change.Interest.Group is null ? _ungrouped : _grouped).Apply(change);

    /// <summary>Keeps as many levels of each pattern as its limits allow.</summary>
    private sealed class Part(int maxCount, int maxSize)
    {
        private Dictionary<Interest, int> _counts = [];
        private int _levels = TopicLimits.MaxLevels;
        private int _size;

        public IEnumerable<Interest> Interests => _counts.Keys;

        public bool Fits => _counts.Count <= maxCount && _size <= maxSize;

        public void Apply(in InterestChange change)
        {
            Count(change.Interest, change.IsWithdrawn ? -1 : 1);
            while (!Fits && _levels > 0)
            {
                var narrower = _counts;
                _counts = [];
                _size = 0;
                _levels--;
                foreach (var (interest, count) in narrower)
                {
                    Count(interest, count);
                }
            }
        }

        private void Count(in Interest interest, int difference)
        {
            var wider = interest with { Pattern = Widen(interest.Pattern) };
            ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(_counts, wider, out var exists);
            count += difference;
            if (!exists)
            {
                _size += InterestFormat.SizeOf(wider);
            }
            else if (count == 0)
            {
                _size -= InterestFormat.SizeOf(wider);
                _counts.Remove(wider);
            }
        }

        private string Widen(string pattern)
        {
            var kept = 0;
            for (var level = 0; level < _levels; level++)
            {
                kept = pattern.IndexOf(TopicSyntax.Separator, kept) + 1;
                if (kept == 0)
                {
                    return pattern;
                }
            }

            return string.Concat(pattern.AsSpan(0, kept), TopicSyntax.MultiLevelWildcard);
        }
    }
}
