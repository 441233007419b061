using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>
/// All members by slot and by identity. Slots are dense and reused, so other structures refer to members by an int. Slot 0 is the node
/// itself.
/// </summary>
internal sealed class MemberTable(int capacity, FactLimits factLimits, ulong hashSeed = 0)
{
    public const int LocalSlot = 0;

    private const int EvictionCandidates = 16;

    private readonly List<Member?> _slots = [];
    private readonly MemberIndex _index = new(hashSeed);
    private readonly Stack<int> _free = new();
    private int _evictionHand;
    private ProtocolVersions? _common;

    /// <summary>The number of known members, with the dead and left ones.</summary>
    public int Count => _index.Count;

    /// <summary>The number of members that take part, with the node itself.</summary>
    public int PresentCount { get; private set; }

    /// <summary>
    /// The protocol versions that this node and all members that take part can read; empty when they have none in common. Cached until a
    /// member comes or goes, because a process reads the same versions from its start to its end.
    /// </summary>
    public ProtocolVersions CommonVersions
    {
        get
        {
            if (_common is not { } common)
            {
                common = Local.Versions;
                foreach (var member in All)
                {
                    common = member.IsPresent ? common.Intersect(member.Versions) : common;
                }

                _common = common;
            }

            return common;
        }
    }

    /// <summary>The sums for digests of the view.</summary>
    public ViewSums Sums { get; } = new();

    /// <summary>One more than the highest slot that was ever used.</summary>
    public int SlotCount => _slots.Count;

    public Member Local => _slots[LocalSlot]!;

    public Member? this[int slot] => (uint)slot < (uint)_slots.Count ? _slots[slot] : null;

    /// <summary>All members, in the order of their slots.</summary>
    public MemberSequence All => new(_slots);

    public bool TryFind(NodeId id, [NotNullWhen(true)] out Member? member)
    {
        var hash = _index.Hash(id);
        for (uint probe = 0; _index.Next(hash, ref probe) is var slot and >= 0;)
        {
            member = _slots[slot]!;
            if (member.Id == id)
            {
                return true;
            }
        }

        member = null;
        return false;
    }

    /// <summary>
    /// Whether the body of a statement equals, byte for byte, this node's own statement about the member. It then contains nothing new.
    /// Most statements that arrive are such copies, because each reaches a node many times.
    /// </summary>
    public bool IsOwnStatement(ReadOnlySpan<byte> body)
    {
        if (!MemberStatement.TryReadSubject(body, out var id))
        {
            return false;
        }

        var hash = _index.Hash(id);
        for (uint probe = 0; _index.Next(hash, ref probe) is var slot and >= 0;)
        {
            if (_slots[slot]!.Encoded.Equals(body))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the table is at its capacity. A newcomer can then only replace a dead or left member.</summary>
    public bool IsFull => _index.Count >= capacity;

    /// <summary>
    /// The number of members that <see cref="TryAdd"/> still has room for. Dead and left members count as room, because newcomers replace
    /// them.
    /// </summary>
    public int Room => capacity - PresentCount - (Local.IsPresent ? 0 : 1);

    /// <summary>Adds a member. Returns null when the table is full of members that cannot be forgotten.</summary>
    public Member? TryAdd(NodeInstance instance, in NodeEndpoint endpoint, out Member? evicted)
    {
        evicted = null;
        if (IsFull)
        {
            evicted = OldestGone();
            if (evicted is null)
            {
                return null;
            }

            Remove(evicted);
        }

        if (!_free.TryPop(out var slot))
        {
            slot = _slots.Count;
            _slots.Add(null);
        }

        var member = new Member(slot, instance, factLimits, Sums) { Endpoint = endpoint };
        _slots[slot] = member;
        _index.Add(_index.Hash(instance.Id), slot);
        return member;
    }

    public void Remove(Member member)
    {
        if (member.IsPresent)
        {
            PresentCount--;
            _common = null;
        }

        _index.Remove(_index.Hash(member.Id), member.Slot);
        Sums.OnChange(member);
        _slots[member.Slot] = null;
        _free.Push(member.Slot);
    }

    /// <summary>Changes the state of a member, and updates the number of members that take part.</summary>
    public void SetState(Member member, MemberState state, long now)
    {
        var before = member.IsPresent;
        member.State = state;
        member.StateSince = now;
        if (member.IsPresent && !before)
        {
            PresentCount++;
            _common = _common?.Intersect(member.Versions); // a walk through all members for each of many newcomers would take longer than admitting them
        }
        else if (before && !member.IsPresent)
        {
            PresentCount--;
            _common = null;
        }
    }

    /// <summary>Gets the oldest of a few dead or left members. A walk through the whole table for each newcomer would be too slow during a flood.</summary>
    private Member? OldestGone()
    {
        Member? oldest = null;
        var candidates = 0;
        for (var visited = 0; visited < _slots.Count && candidates < EvictionCandidates && PresentCount < _index.Count; visited++)
        {
            _evictionHand = (_evictionHand + 1) % _slots.Count;
            if (_slots[_evictionHand] is { IsGone: true } member)
            {
                candidates++;
                if (oldest is null || member.StateSince < oldest.StateSince)
                {
                    oldest = member;
                }
            }
        }

        return oldest;
    }
}
