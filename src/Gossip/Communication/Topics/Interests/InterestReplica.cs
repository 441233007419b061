namespace Gossip.Topics;

/// <summary>This node's copy of the subscriptions of a member or client, built from pages that may be late, repeated or missing. Not thread-safe.</summary>
/// <remarks>
/// The entries of a list take effect at once. Subscriptions that the list lacks end only with its last page, so an unchanged subscription has no gap.
/// </remarks>
internal abstract class InterestReplica
{
    /// <summary>Each subscription, with the version of the last list that had it.</summary>
    private readonly Dictionary<Interest, ulong> _listedIn = [];

    public InterestPosition Position { get; private set; }

    public int Count => _listedIn.Count;

    public IEnumerable<Interest> All => _listedIn.Keys;

    /// <summary>Applies what is new in a page. Returns false if the page holds changes that this copy cannot continue with.</summary>
    public bool Apply(InterestPage page)
    {
        if (page.Version <= Position.Version)
        {
            return true;
        }

        if (page.IsChanges)
        {
            return TryApplyChanges(page);
        }

        ApplyList(page);
        return true;
    }

    public void Clear() => RemoveUnlisted(listVersion: null);

    /// <summary>Called before a subscription is stored. If it throws, the copy stays at the position before that subscription.</summary>
    protected abstract void OnAdding(in Interest interest);

    protected abstract void OnRemoved(in Interest interest);

    private bool TryApplyChanges(InterestPage page)
    {
        var missing = page.Version - Position.Version;
        if (Position.ListVersion != 0 || missing > (ulong)page.Entries.Length)
        {
            return false;
        }

        foreach (var (interest, isWithdrawn) in page.Entries.AsSpan()[^(int)missing..])
        {
            if (isWithdrawn)
            {
                Remove(interest);
            }
            else if (Count < TopicLimits.MaxSubscriptions)
            {
                Add(interest, listVersion: 0);
            }
            else
            {
                return false;
            }

            Position = new InterestPosition(Position.Version + 1);
        }

        return true;
    }

    private void ApplyList(InterestPage page)
    {
        if (page.Offset == 0 && page.Version > Position.ListVersion)
        {
            Position = new InterestPosition(Position.Version, page.Version);
        }

        var known = Position.ListOffset - page.Offset;
        if (page.Version != Position.ListVersion || known < 0 || known > page.Entries.Length)
        {
            return;
        }

        foreach (var entry in page.Entries.AsSpan(known))
        {
            if (Count == 2 * TopicLimits.MaxSubscriptions)
            {
                RemoveUnlisted(page.Version); // bounds the memory if a sender begins list after list, and finishes none
            }

            Add(entry.Interest, page.Version);
            Position = Position with { ListOffset = Position.ListOffset + 1 };
        }

        if (!page.HasMore)
        {
            RemoveUnlisted(page.Version);
            Position = new InterestPosition(page.Version);
        }
    }

    private void Add(in Interest interest, ulong listVersion)
    {
        if (!_listedIn.ContainsKey(interest))
        {
            OnAdding(interest);
        }

        _listedIn[interest] = listVersion;
    }

    private void Remove(in Interest interest)
    {
        if (_listedIn.Remove(interest))
        {
            OnRemoved(interest);
        }
    }

    private void RemoveUnlisted(ulong? listVersion)
    {
        foreach (var (interest, listedIn) in _listedIn)
        {
            if (listedIn != listVersion)
            {
                Remove(interest);
            }
        }
    }
}
