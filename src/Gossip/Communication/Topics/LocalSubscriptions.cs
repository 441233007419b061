namespace Gossip.Topics;

/// <summary>
/// The subscriptions of this node, and the versioned set of their patterns and queue groups that is announced to other members. Thread-safe.
/// </summary>
internal sealed class LocalSubscriptions
{
    private readonly Lock _gate = new();
    private readonly TopicTrie<TopicSubscription> _trie = new();
    private readonly InterestSet _interests = new();
    private readonly HashSet<TopicSubscription> _all = [];

    /// <summary>Rises with every change that can alter what a topic matches. It can be read without the lock.</summary>
    public long Changes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _interests.Count;
            }
        }
    }

    public ulong Version
    {
        get
        {
            lock (_gate)
            {
                return _interests.Version;
            }
        }
    }

    /// <summary>The pattern of each subscription that has an inbox, and the number of publications waiting in that inbox.</summary>
    public IReadOnlyList<(string Pattern, int Waiting)> Inboxes
    {
        get
        {
            lock (_gate)
            {
                return [.. _all.Where(static subscription => subscription.Consumer.QueuedCount is not null)
                    .Select(static subscription => (subscription.Interest.Pattern, subscription.Consumer.QueuedCount.GetValueOrDefault()))];
            }
        }
    }

    public Interest[] List(int limit)
    {
        lock (_gate)
        {
            return [.. _interests.All.Take(limit)];
        }
    }

    /// <inheritdoc cref="InterestSet.NextPage"/>
    public InterestPage NextPage(InterestRecipient recipient)
    {
        lock (_gate)
        {
            return _interests.NextPage(recipient);
        }
    }

    /// <inheritdoc cref="InterestSet.ForgetList"/>
    public void ForgetList()
    {
        lock (_gate)
        {
            _interests.ForgetList();
        }
    }

    /// <summary>Adds a subscription.</summary>
    /// <returns>A version of the subscription set that includes the subscription.</returns>
    /// <exception cref="SubscriptionLimitException">The node would have too many subscriptions. Nothing was changed.</exception>
    public ulong Add(TopicSubscription subscription)
    {
        lock (_gate)
        {
            _interests.Add(subscription.Interest);
            _trie.Add(subscription.Interest.Pattern, subscription);
            _all.Add(subscription);
            Changes++;
            return _interests.Version;
        }
    }

    /// <summary>Removes a subscription.</summary>
    /// <returns>The version of the subscription set after the removal.</returns>
    public ulong Remove(TopicSubscription subscription)
    {
        lock (_gate)
        {
            if (_trie.Remove(subscription.Interest.Pattern, subscription))
            {
                _interests.Remove(subscription.Interest);
                _all.Remove(subscription);
                Changes++;
            }

            return _interests.Version;
        }
    }

    /// <summary>Adds a <see cref="Subscriber"/> to <paramref name="found"/> for each subscription of this node that matches a topic.</summary>
    public void Match(string topic, NodeInstance self, List<Subscriber> found)
    {
        foreach (var subscription in Match(topic))
        {
            found.Add(new Subscriber(self, subscription.Interest.Group));
        }
    }

    public List<TopicSubscription> Match(string topic)
    {
        List<TopicSubscription> found = [];
        lock (_gate)
        {
            _trie.Match(topic, found);
        }

        return found;
    }
}
