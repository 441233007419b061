namespace Gossip.Messaging;

/// <summary>The subscriptions of this node, with the part that other members know. Thread-safe.</summary>
internal sealed class LocalSubscriptions
{
    private readonly Lock _gate = new();
    private readonly TopicTrie<TopicSubscription> _trie = new();
    private readonly InterestSet _interests = new();
    private readonly HashSet<TopicSubscription> _all = [];
    private uint _turn;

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

    /// <summary>The encoded subscriptions, as other members get them.</summary>
    public ReadOnlyMemory<byte> Encoded
    {
        get
        {
            lock (_gate)
            {
                return _interests.Encoded;
            }
        }
    }

    /// <summary>The subscriptions with an inbox, and the number of publications in it.</summary>
    public IReadOnlyList<(string Pattern, int Waiting)> Inboxes
    {
        get
        {
            lock (_gate)
            {
                return [.. _all.Where(static subscription => subscription.Consumer.Waiting is not null).Select(static subscription => (subscription.Interest.Pattern, subscription.Consumer.Waiting.GetValueOrDefault()))];
            }
        }
    }

    /// <inheritdoc cref="InterestSet.EncodeAfter"/>
    public ReadOnlyMemory<byte>? EncodeAfter(ulong version)
    {
        lock (_gate)
        {
            return _interests.EncodeAfter(version);
        }
    }

    /// <summary>Adds a subscription.</summary>
    /// <returns>The first version that contains it.</returns>
    /// <exception cref="SubscriptionLimitException">The node would have too many subscriptions. Nothing was changed.</exception>
    public ulong Add(TopicSubscription subscription)
    {
        lock (_gate)
        {
            _interests.Add(subscription.Interest);
            _trie.Add(subscription.Interest.Pattern, subscription);
            _all.Add(subscription);
            return _interests.Version;
        }
    }

    /// <summary>Removes a subscription.</summary>
    /// <returns>The first version that does not contain it.</returns>
    public ulong Remove(TopicSubscription subscription)
    {
        lock (_gate)
        {
            if (_trie.Remove(subscription.Interest.Pattern, subscription))
            {
                _interests.Remove(subscription.Interest);
                _all.Remove(subscription);
            }

            return _interests.Version;
        }
    }

    /// <summary>Finds this node's subscriptions to a topic, as other nodes see them.</summary>
    public void Match(string topic, NodeInstance self, List<Subscriber> found)
    {
        foreach (var subscription in Match(topic))
        {
            found.Add(new Subscriber(self, subscription.Interest.Group));
        }
    }

    /// <summary>
    /// Chooses the subscriptions for a publication: all without a queue group, and one for each group that this node was chosen for. If one of these
    /// groups has no subscription with room on this node, no subscription gets the publication, and the publisher tries other nodes.
    /// </summary>
    /// <param name="publication">The publication, with the queue groups that this node was chosen for.</param>
    /// <param name="chosen">The chosen subscriptions, each with a reserved place.</param>
    /// <param name="full">The number of subscriptions without a queue group that have no place.</param>
    /// <returns>The reason why not all groups can be served, or null. With a reason, no place is reserved.</returns>
    public Answer? Choose(in Publication publication, out List<TopicSubscription> chosen, out int full)
    {
        chosen = [];
        full = 0;
        var found = Match(publication.Topic);
        var size = publication.Payload.Size;
        foreach (var duty in publication.Duties)
        {
            var members = found.FindAll(subscription => subscription.Interest.Group == duty.Group);
            if (TryReserveOne(members, size) is { } taker)
            {
                chosen.Add(taker);
                continue;
            }

            chosen.ForEach(taker => taker.Consumer.Release(size));
            chosen.Clear();
            return members.Count == 0
                ? new Answer(SendOutcome.NoHandler, $"this node has no subscription in queue group '{duty.Group}' for '{publication.Topic}'")
                : Answer.Refused(TopicInbox.Full);
        }

        if (!publication.GroupsOnly)
        {
            foreach (var subscription in found.FindAll(static subscription => subscription.Interest.Group is null).DistinctBy(static subscription => subscription.Consumer))
            {
                if (subscription.Consumer.TryReserve(size))
                {
                    chosen.Add(subscription);
                }
                else
                {
                    full++;
                }
            }
        }

        return null;
    }

    private TopicSubscription? TryReserveOne(List<TopicSubscription> members, int size)
    {
        var turn = Interlocked.Increment(ref _turn);
        for (var i = 0; i < members.Count; i++)
        {
            var member = members[(int)((turn + (uint)i) % (uint)members.Count)];
            if (member.Consumer.TryReserve(size))
            {
                return member;
            }
        }

        return null;
    }

    private List<TopicSubscription> Match(string topic)
    {
        List<TopicSubscription> found = [];
        lock (_gate)
        {
            _trie.Match(topic, found);
        }

        return found;
    }
}
