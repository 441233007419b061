using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The messages of one handler that have passed its gates, in a <see cref="SlotGroup"/> for each number of hops. Guarded by the lock of
/// <see cref="HandlerDispatcher"/>.
/// </summary>
/// <remarks>
/// A call can await only messages with more hops than its own. So the calls that fill a group never wait for that group, and no send needs to be tracked.
/// Lending a slot only for each call that awaits a send would be tighter. But calls that share one answer, as in a cache, could take the lent slots, and
/// wait for themselves.
/// </remarks>
internal sealed class ReadyMessages
{
    private readonly SlotGroup _withoutHops = new();
    private readonly Dictionary<int, SlotGroup> _withHops = []; // only those in use
    private readonly Queue<SlotGroup> _listed = new(); // they take turns
    private SlotGroup? _spare; // otherwise each message from a handler would allocate a group
    private int _running;

    public int Count { get; private set; }

    /// <summary>Whether <see cref="HandlerScheduler"/> lists the handler among those that wait for a slot.</summary>
    public bool IsListed { get; set; }

    public void Add(in InboundMessage message, int hops, int limit)
    {
        var group = hops == 0 ? _withoutHops : GetOrAdd(hops);
        group.Waiting.Add(message);
        Count++;
        ListIfItMayBegin(group, limit);
    }

    /// <summary>Takes a message whose group has a free slot. That slot is taken until <see cref="End"/>.</summary>
    /// <remarks>
    /// Without <paramref name="separatesHops"/>, all messages that handlers have sent share one limit. Messages with zero hops always have their own limit,
    /// because a handler may await such a message through a grain.
    /// </remarks>
    public bool TryBegin(int limit, bool separatesHops, out InboundMessage message, [NotNullWhen(true)] out SlotGroup? group)
    {
        if (!separatesHops && _running - _withoutHops.Running >= limit)
        {
            group = TryBegin(_withoutHops, limit, out message) ? _withoutHops : null;
            return group is not null;
        }

        while (_listed.TryDequeue(out group))
        {
            group.IsListed = false;
            if (TryBegin(group, limit, out message))
            {
                return true;
            }
        }

        message = default;
        return false;
    }

    public void End(SlotGroup group, int limit)
    {
        _running--;
        group.Running--;
        ListIfItMayBegin(group, limit);
        RemoveIfUnused(group);
    }

    /// <summary>Removes the messages that would be refused at their turn.</summary>
    public List<InboundMessage> TakeLate(Instant now)
    {
        List<InboundMessage> late = [];
        foreach (var group in AllGroups())
        {
            group.Waiting.TakeLate(now, late);
            RemoveIfUnused(group);
        }

        Count -= late.Count;
        return late;
    }

    /// <summary>Removes all messages of a handler that gets no more.</summary>
    public InboundMessage[] TakeAll()
    {
        Count = 0;
        return [.. AllGroups().SelectMany(static group => group.Waiting.TakeAll())];
    }

    private bool TryBegin(SlotGroup group, int limit, out InboundMessage message)
    {
        if (!group.MayBegin(limit) || !group.Waiting.TryTake(out message))
        {
            message = default;
            return false;
        }

        Count--;
        _running++;
        group.Running++;
        ListIfItMayBegin(group, limit);
        return true;
    }

    private SlotGroup[] AllGroups() => [_withoutHops, .. _withHops.Values];

    private SlotGroup GetOrAdd(int hops)
    {
        if (!_withHops.TryGetValue(hops, out var group))
        {
            group = _spare ?? new SlotGroup();
            _spare = null;
            group.Hops = hops;
            _withHops.Add(hops, group);
        }

        return group;
    }

    private void ListIfItMayBegin(SlotGroup group, int limit)
    {
        if (!group.IsListed && group.MayBegin(limit))
        {
            group.IsListed = true;
            _listed.Enqueue(group);
        }
    }

    private void RemoveIfUnused(SlotGroup group)
    {
        if (group != _withoutHops && group is { Running: 0, Waiting.Count: 0 })
        {
            _withHops.Remove(group.Hops);
            _spare = group;
        }
    }
}
