using Gossip.Messaging;
using Microsoft.Extensions.Logging;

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
    private uint _roundRobinIndex;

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

    /// <inheritdoc cref="InterestSet.NextPage"/>
    public InterestPage NextPage(InterestRecipient recipient, ILogger logger)
    {
        InterestPage page;
        bool isFirstCover;
        lock (_gate)
        {
            var wasCovered = _interests.IsCovered;
            page = _interests.NextPage(recipient);
            isFirstCover = _interests.IsCovered && !wasCovered;
        }

        if (isFirstCover)
        {
            logger.SubscriptionsWidened(recipient.Node, TopicLimits.MaxPageEntries, TopicLimits.MaxPageBytes);
        }

        return page;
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

    /// <summary>
    /// Chooses the subscriptions that receive a publication: every match without a queue group, and one match in each queue group that the publisher
    /// assigned to this node. If an assigned group has no subscription with free capacity here, nothing is chosen, and the publisher tries other
    /// nodes.
    /// </summary>
    /// <param name="publication">The publication, with the queue groups that the publisher assigned to this node.</param>
    /// <param name="chosen">The chosen subscriptions. Each has reserved a slot for the publication.</param>
    /// <param name="fullCount">The number of subscriptions without a queue group that were skipped because their inbox is full.</param>
    /// <returns>Null on success. Otherwise the reason why an assigned group cannot take the publication; no slot stays reserved in that case.</returns>
    public Answer? Choose(in Publication publication, out List<TopicSubscription> chosen, out int fullCount)
    {
        chosen = [];
        fullCount = 0;
        var found = Match(publication.Topic);
        var size = publication.Payload.Size;
        foreach (var assignment in publication.GroupRecipients)
        {
            var candidates = found.FindAll(subscription => subscription.Interest.Group == assignment.Group);
            if (TryReserveOne(candidates, size) is { } reserved)
            {
                chosen.Add(reserved);
                continue;
            }

            chosen.ForEach(reserved => reserved.Consumer.Release(size));
            chosen.Clear();
            return candidates.Count == 0
                ? new Answer(SendOutcome.NoHandler, $"this node has no subscription in queue group '{assignment.Group}' for '{publication.Topic}'")
                : Answer.Refused(TopicInbox.FullReason);
        }

        if (!publication.GroupsOnly)
        {
            foreach (var subscription in found
                .FindAll(static subscription => subscription.Interest.Group is null)
                .DistinctBy(static subscription => subscription.Consumer))
            {
                if (subscription.Consumer.TryReserve(size))
                {
                    chosen.Add(subscription);
                }
                else
                {
                    fullCount++;
                }
            }
        }

        return null;
    }

    private TopicSubscription? TryReserveOne(List<TopicSubscription> candidates, int size)
    {
        var start = Interlocked.Increment(ref _roundRobinIndex);
        for (var i = 0; i < candidates.Count; i++)
        {
            var candidate = candidates[(int)((start + (uint)i) % (uint)candidates.Count)];
            if (candidate.Consumer.TryReserve(size))
            {
                return candidate;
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
