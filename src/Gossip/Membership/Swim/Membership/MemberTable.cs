using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// All known members, indexed by slot and by node id. A slot is a small integer by which other structures refer to a member. Slots are dense and are
/// reused. Slot 0 is the local node.
/// </summary>
internal sealed class MemberTable(int capacity, MetadataLimits metadataLimits, ulong hashSeed = 0)
{
    public const int LocalSlot = 0;

    private const int EvictionCandidates = 16;

    private readonly List<Member?> _slots = [];
    private readonly MemberIndex _index = new(hashSeed);
    private readonly Stack<int> _free = new();
    private int _evictionCursor;

    /// <summary>The number of known members, including dead and left ones.</summary>
    public int Count => _index.Count;

    /// <summary>The number of present members (alive, suspected or leaving). The local node counts if it is present.</summary>
    public int PresentCount { get; private set; }

    /// <summary>The hash sums from which a <see cref="ViewDigest"/> is computed.</summary>
    public ViewDigestSums Sums { get; } = new();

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

    /// <summary>Whether a member is still in the table. After its removal, another member can have its slot.</summary>
    public bool Contains(Member member) => this[member.Slot] == member;

    /// <summary>Finds a member, unless the table has another generation of that node.</summary>
    public Member? FindInstance(NodeInstance instance) => TryFind(instance.Id, out var member) && member.Instance == instance ? member : null;

    /// <summary>Finds an older process with the subject's id that is alive at another address. The subject is then a duplicate, and not a restart.</summary>
    public Member? FindLivingHolderOf(in MemberStatement statement)
    {
        if (!TryFind(statement.Subject.Id, out var known) || known.State != MemberState.Alive)
        {
            return null;
        }

        var isOtherProcess = known.Endpoint != statement.Endpoint && known.Instance.Generation < statement.Subject.Generation;
        return isOtherProcess ? known : null;
    }

    /// <summary>
    /// Whether a received statement (a report of a member's state) is byte-for-byte identical to this node's own statement about that member. If so, it
    /// contains nothing new. This is the common case, because each statement reaches a node many times.
    /// </summary>
    public bool MatchesCachedStatement(ReadOnlySpan<byte> body)
    {
        if (!MemberStatement.TryPeekSubject(body, out var id))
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

    /// <summary>Whether the table is at its capacity. A new member can then only replace a dead or left member.</summary>
    public bool IsFull => _index.Count >= capacity;

    /// <summary>
    /// The number of members that <see cref="TryAdd"/> can still add. The slots of dead and left members count as free, because those members can be
    /// evicted.
    /// </summary>
    public int FreeSlots => capacity - PresentCount - (Local.IsPresent ? 0 : 1);

    /// <summary>Adds a member. If the table is full, evicts a dead or left member, or returns null if there is none to evict.</summary>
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

        var member = new Member(slot, instance, metadataLimits, Sums) { Endpoint = endpoint, Datagrams = this[LocalSlot]?.Datagrams ?? UdpReachability.Open };
        _slots[slot] = member;
        _index.Add(_index.Hash(instance.Id), slot);
        return member;
    }

    public void Remove(Member member)
    {
        if (member.IsPresent)
        {
            PresentCount--;
        }

        _index.Remove(_index.Hash(member.Id), member.Slot);
        Sums.OnChange(member);
        _slots[member.Slot] = null;
        _free.Push(member.Slot);
    }

    /// <summary>Changes the state of a member, and updates <see cref="PresentCount"/>.</summary>
    public void SetState(Member member, MemberState state, Instant now)
    {
        var wasPresent = member.IsPresent;
        member.State = state;
        member.StateSince = now;
        if (member.IsPresent && !wasPresent)
        {
            PresentCount++;
        }
        else if (wasPresent && !member.IsPresent)
        {
            PresentCount--;
        }
    }

    /// <summary>
    /// Samples a few dead or left members, and returns the one that has been in that state longest. Scanning the whole table for each new member would be
    /// too slow during a flood of joins.
    /// </summary>
    private Member? OldestGone()
    {
        Member? oldest = null;
        var candidates = 0;
        for (var visited = 0; visited < _slots.Count && candidates < EvictionCandidates && PresentCount < _index.Count; visited++)
        {
            _evictionCursor = (_evictionCursor + 1) % _slots.Count;
            if (_slots[_evictionCursor] is { IsGone: true, Slot: not LocalSlot } member)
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
