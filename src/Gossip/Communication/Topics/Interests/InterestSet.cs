using System.Runtime.InteropServices;

namespace Gossip.Topics;

/// <summary>
/// The distinct subscriptions (interests) of one node, with a version that increases with each change. Subscriptions with the same pattern and queue
/// group share one entry. Not thread-safe.
/// </summary>
/// <remarks>
/// The set keeps at least as many recent changes as it has entries. A node gets the whole list only if it has missed more than those, so the list
/// never costs more than the changes that it replaces.
/// </remarks>
internal sealed class InterestSet
{
    /// <summary>The number of recent changes that even a small set keeps. <see cref="ClientProxies"/> on other nodes relies on it.</summary>
    public const int MinRetainedChanges = 128;

    private readonly Dictionary<Interest, int> _counts = [];
    private List<InterestChange> _changes = [];

    /// <summary>The list as it was at one version, so that its pages fit together while the set changes.</summary>
    private InterestPage? _list;

    /// <summary>The version. 0 before the first change.</summary>
    public ulong Version { get; private set; }

    public int Count => _counts.Count;

    public IEnumerable<Interest> All => _counts.Keys;

    /// <summary>The oldest version whose later changes are all retained.</summary>
    private ulong Oldest => Version - (ulong)_changes.Count;

    /// <summary>Adds a subscription. If an equal one exists, only increments its reference count.</summary>
    /// <exception cref="SubscriptionLimitException">The node would have too many subscriptions. Nothing was changed.</exception>
    public void Add(in Interest interest)
    {
        if (_counts.TryGetValue(interest, out var count))
        {
            _counts[interest] = count + 1;
            return;
        }

        if (Count == TopicLimits.MaxSubscriptions)
        {
            throw new SubscriptionLimitException(
                $"The node has {Count} different subscriptions, and at most {TopicLimits.MaxSubscriptions} are allowed. "
                + "Use wildcards, or dispose some subscriptions.");
        }

        _counts.Add(interest, 1);
        Record(new InterestChange(interest, IsWithdrawn: false));
    }

    /// <summary>Decrements the reference count of a subscription, and removes the subscription when the count reaches zero.</summary>
    public void Remove(in Interest interest)
    {
        var count = _counts[interest];
        if (count > 1)
        {
            _counts[interest] = count - 1;
            return;
        }

        _counts.Remove(interest);
        Record(new InterestChange(interest, IsWithdrawn: true));
    }

    /// <summary>Gets the page that another node needs next. If that node is up to date, the page changes nothing there.</summary>
    public InterestPage NextPage(InterestRecipient recipient)
    {
        var position = recipient.Position;
        var retainsMissingChanges = position.Version >= Oldest && position.Version <= Version;
        var isInsideList = position.ListVersion != 0;
        var takesChanges = recipient.TakesChanges && !isInsideList && retainsMissingChanges;
        return takesChanges ? ChangesAfter(position.Version) : ListAfter(position);
    }

    /// <summary>Makes the next list a current one, which has no subscription that was withdrawn since.</summary>
    public void ForgetList() => _list = null;

    private static InterestChange[] FirstPageOf(ReadOnlySpan<InterestChange> entries)
    {
        var count = 0;
        var size = 0;
        while (count < Math.Min(entries.Length, TopicLimits.MaxPageEntries))
        {
            size += InterestFormat.SizeOf(entries[count].Interest);
            if (size > TopicLimits.MaxPageBytes)
            {
                break;
            }

            count++;
        }

        return entries[..count].ToArray();
    }

    private InterestPage ChangesAfter(ulong version)
    {
        var changes = FirstPageOf(CollectionsMarshal.AsSpan(_changes)[(int)(version - Oldest)..]);
        return new InterestPage(version + (ulong)changes.Length, changes) { IsChanges = true };
    }

    private InterestPage ListAfter(in InterestPosition position)
    {
        if (_list is null || IsTooOld(_list, position))
        {
            _list = InterestPage.List(Version, _counts.Keys);
        }

        var offset = position.ListVersion == _list.Version ? Math.Min(position.ListOffset, _list.Entries.Length) : 0;
        var entries = FirstPageOf(_list.Entries.AsSpan(offset));
        return new InterestPage(_list.Version, entries) { Offset = offset, HasMore = offset + entries.Length < _list.Entries.Length };
    }

    /// <summary>Whether a node would ignore a cached list, and a newer list can be made.</summary>
    private bool IsTooOld(InterestPage list, in InterestPosition position)
    {
        var isIgnored = list.Version <= position.Version || list.Version < position.ListVersion;
        return isIgnored && list.Version < Version;
    }

    private void Record(in InterestChange change)
    {
        _changes.Add(change);
        Version++;
        var retained = Math.Max(Count, MinRetainedChanges);
        if (_changes.Count > 2 * retained) // trims in bulk, so that each change is copied about once
        {
            _changes = _changes[^retained..];
            if (_list?.Version < Oldest)
            {
                _list = null; // the changes must continue where the list ends
            }
        }
    }
}
