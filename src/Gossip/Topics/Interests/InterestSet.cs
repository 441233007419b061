using System.Text;

namespace Gossip.Topics;

/// <summary>
/// The distinct subscriptions (interests) of one node, with a version that increases with each change. Subscriptions with the same pattern and queue
/// group share one entry. Not thread-safe.
/// </summary>
internal sealed class InterestSet
{
    /// <summary>The wire overhead of an entry in bytes: the field key and length of the entry itself, of its pattern and of its queue group.</summary>
    private const int EntryOverhead = 12;

    /// <summary>The number of recent changes that are kept. A node that is further behind is sent all subscriptions instead.</summary>
    private const int MaxRetainedChanges = 128;

    private readonly Dictionary<Interest, int> _counts = [];
    private readonly Queue<InterestChange> _changes = [];
    private int _size;
    private ReadOnlyMemory<byte>? _encoded;

    /// <summary>The version. 0 before the first change.</summary>
    public ulong Version { get; private set; }

    public int Count => _counts.Count;

    /// <summary>The subscriptions in the wire format that is sent to other members.</summary>
    public ReadOnlyMemory<byte> Encoded => _encoded ??= InterestFormat.Encode(Version, _counts.Keys);

    /// <summary>Encodes the changes made after a version. Returns null if some of these changes have been discarded.</summary>
    public ReadOnlyMemory<byte>? EncodeChangesSince(ulong version) => version <= Version && Version - version <= (ulong)_changes.Count
        ? InterestFormat.EncodeChanges(Version, _changes.Skip(_changes.Count - (int)(Version - version)))
        : (ReadOnlyMemory<byte>?)null;

    /// <summary>Adds a subscription. If an equal one exists, only increments its reference count.</summary>
    /// <exception cref="SubscriptionLimitException">The node would have too many subscriptions. Nothing was changed.</exception>
    public void Add(in Interest interest)
    {
        if (_counts.TryGetValue(interest, out var count))
        {
            _counts[interest] = count + 1;
            return;
        }

        var size = _size + SizeOf(interest);
        if (_counts.Count == TopicLimits.MaxSubscriptions)
        {
            throw new SubscriptionLimitException(
                $"The node has {_counts.Count} different subscriptions, and at most {TopicLimits.MaxSubscriptions} are allowed. "
                + "Use wildcards, or dispose some subscriptions.");
        }

        if (size > TopicLimits.MaxSetBytes)
        {
            throw new SubscriptionLimitException(
                $"All subscriptions of the node would take {size} bytes, and at most {TopicLimits.MaxSetBytes} are allowed. "
                + "Use wildcards or shorter names, or dispose some subscriptions.");
        }

        _counts.Add(interest, 1);
        RecordChange(size, new InterestChange(interest, IsWithdrawn: false));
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
        RecordChange(_size - SizeOf(interest), new InterestChange(interest, IsWithdrawn: true));
    }

    private void RecordChange(int size, in InterestChange change)
    {
        if (_changes.Count == MaxRetainedChanges)
        {
            _changes.Dequeue();
        }

        _changes.Enqueue(change);
        _size = size;
        _encoded = null;
        Version++;
    }

    /// <summary>An upper bound for the encoded size of an interest, in bytes.</summary>
    public static int SizeOf(in Interest interest) =>
        EntryOverhead + Encoding.UTF8.GetByteCount(interest.Pattern) + Encoding.UTF8.GetByteCount(interest.Group ?? "");
}
