using System.Globalization;

namespace Gossip.Paxos;

/// <summary>
/// Assigns nodes to the slots of a bootstrap list, the list of nodes that vote to create a register. A slot with an address belongs to the node at that
/// address. If only the number of nodes is configured, each node gets a slot when it is first seen. Its slot never changes during a proposal, so that the
/// proposer never counts one acceptor twice. Pure (no I/O or clocks).
/// </summary>
/// <param name="setup">The setup of the node.</param>
/// <param name="list">The bootstrap list.</param>
/// <param name="ownIndex">The index of this node in the list.</param>
/// <param name="inferred">
/// The identity of the list if this node inferred it by adding itself to its seeds, otherwise empty. All nodes that inferred the same list count as
/// bootstrap nodes.
/// </param>
/// <param name="isSuccession">Whether the list creates the successor of a lost register.</param>
internal sealed class BootstrapAssignment(PaxosSetup setup, BootstrapList list, int ownIndex, Guid inferred, bool isSuccession)
{
    private readonly bool _isByNumber = setup.Bootstrap.Mode.Quorum == BootstrapQuorum.Counted;
    private readonly Dictionary<AcceptorId, int> _slots = new() { [setup.Acceptor] = ownIndex };
    private readonly SortedDictionary<int, AcceptorId> _present = [];

    public int OwnIndex { get; } = ownIndex;

    /// <summary>The acceptors of the present nodes, by slot.</summary>
    public IReadOnlyDictionary<int, AcceptorId> Present => _present;

    /// <summary>
    /// A bootstrap node to name in the message if there are more bootstrap nodes than slots, otherwise null. When a successor is being created, absent
    /// nodes count too.
    /// </summary>
    public PaxosPeer? SurplusNode { get; private set; }

    /// <summary>The number of present nodes that get to propose the register before this node does.</summary>
    public int Rank => _isByNumber
        ? _present.Values.Count(acceptor => acceptor.Node.CompareTo(setup.Acceptor.Node) < 0)
        : _present.Keys.Count(index => index < OwnIndex);

    /// <summary>Describes the missing nodes.</summary>
    public string MissingDescription => _isByNumber
        ? string.Create(CultureInfo.InvariantCulture, $"{list.Entries.Length - _present.Count} of {list.Entries.Length} nodes")
        : string.Join(", ", list.Entries.Where((_, index) => !_present.ContainsKey(index)));

    public bool IsComplete => _present.Count == list.Entries.Length;

    public AcceptorId? At(int index) => _present.TryGetValue(index, out var acceptor) ? acceptor : null;

    /// <summary>Updates the assignment from the present members.</summary>
    /// <param name="peers">The other members.</param>
    /// <param name="isProposing">Whether this node is counting votes by slot, in which case no existing assignment may change.</param>
    public void Update(IReadOnlyCollection<PaxosPeer> peers, bool isProposing)
    {
        _present.Clear();
        _present[OwnIndex] = setup.Acceptor;
        var bootstrapNodes = peers.Where(IsPresentBootstrapNode).OrderBy(peer => peer.Id).ToList();
        if (_isByNumber)
        {
            var counted = isSuccession ? [.. peers.Where(CountsForSuccessor)] : bootstrapNodes;
            SurplusNode = counted.Count >= list.Entries.Length ? counted[^1] : null;
            var present = bootstrapNodes.ConvertAll(peer => new AcceptorId(peer.Id, peer.Announcement!.ReplicaId));
            if (!isProposing)
            {
                ResolveConflicts(present);
            }

            AssignSlots(present);
        }

        foreach (var peer in bootstrapNodes)
        {
            var acceptor = new AcceptorId(peer.Id, peer.Announcement!.ReplicaId);
            var slot = _isByNumber ? _slots.GetValueOrDefault(acceptor, -1) : list.IndexOf(peer.Address);
            if (slot >= 0)
            {
                _present.TryAdd(slot, acceptor); // if two present acceptors share a slot, the second one waits
            }
        }
    }

    private bool IsPresentBootstrapNode(PaxosPeer peer)
    {
        if (peer is not { IsPresent: true, Announcement: { OffersVote: true } announcement })
        {
            return false;
        }

        var hasSlot = announcement.BootstrapIndex >= 0 && announcement.BootstrapList == list.Id;
        var hasInferredSameList = inferred != Guid.Empty && announcement.InferredBootstrapList == inferred;
        return hasSlot || hasInferredSameList;
    }

    /// <summary>
    /// Whether a node counts towards the limit on bootstrap nodes when a successor is being created. Every bootstrap node with the same <c>Expect</c>
    /// counts, even if it is disconnected, unless it has left and had no data directory.
    /// </summary>
    private bool CountsForSuccessor(PaxosPeer peer) => peer is { HasLeftWithoutStorage: false, Announcement: { BootstrapIndex: >= 0 } announcement }
        && announcement.Expect == setup.Bootstrap.Expected;

    /// <summary>Resolves conflicts in which several present acceptors share a slot. One acceptor keeps the slot, and the others lose it.</summary>
    private void ResolveConflicts(List<AcceptorId> present)
    {
        HashSet<int> taken = [OwnIndex];
        foreach (var acceptor in present)
        {
            if (_slots.TryGetValue(acceptor, out var slot) && !taken.Add(slot))
            {
                _slots.Remove(acceptor);
            }
        }
    }

    /// <summary>
    /// Assigns a slot to each new acceptor. In order of preference, that is the slot of the node's previous acceptor, an unused slot, or a slot whose node is
    /// absent. Two acceptors may then share a slot, but only one of them is asked to vote at a time.
    /// </summary>
    private void AssignSlots(List<AcceptorId> present)
    {
        var taken = present.Where(_slots.ContainsKey).Select(acceptor => _slots[acceptor]).Append(OwnIndex).ToHashSet();
        foreach (var acceptor in present.Where(acceptor => !_slots.ContainsKey(acceptor)))
        {
            var free = Enumerable.Range(0, list.Entries.Length)
                .Where(index => !taken.Contains(index))
                .OrderBy(index => !_slots.Any(assigned => assigned.Value == index && assigned.Key.Node == acceptor.Node))
                .ThenBy(index => _slots.ContainsValue(index))
                .Append(-1)
                .First();
            if (free >= 0)
            {
                _slots.Add(acceptor, free);
                taken.Add(free);
            }
        }
    }
}
