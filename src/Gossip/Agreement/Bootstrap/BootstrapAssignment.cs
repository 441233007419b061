using System.Globalization;

namespace Gossip.Agreement;

/// <summary>
/// Assigns nodes to the entries of a bootstrap list. An entry with an address belongs to the node at that address. Where only the number of nodes is
/// known, each node gets an entry when it is first met, and keeps it. So no proposer counts one store twice. Pure.
/// </summary>
internal sealed class BootstrapAssignment
{
    private readonly AgreementSetup _setup;
    private readonly BootstrapList _list;
    private readonly bool _isByNumber;
    private readonly bool _isSuccession;
    private readonly Guid _inferred;
    private readonly Dictionary<AcceptorId, int> _entries = [];
    private readonly SortedDictionary<int, AcceptorId> _present = [];

    /// <param name="setup">The setup of the node.</param>
    /// <param name="list">The bootstrap list.</param>
    /// <param name="ownIndex">The position of the node in the list.</param>
    /// <param name="inferred">The identity of a derived list. Then all nodes that derived the same list count.</param>
    /// <param name="isSuccession">Whether the list creates a successor.</param>
    public BootstrapAssignment(AgreementSetup setup, BootstrapList list, int ownIndex, Guid inferred, bool isSuccession)
    {
        (_setup, _list, OwnIndex, _inferred, _isSuccession) = (setup, list, ownIndex, inferred, isSuccession);
        _isByNumber = setup.Bootstrap.Kind == BootstrapKind.Expected;
        _entries[setup.Acceptor] = ownIndex;
    }

    public int OwnIndex { get; }

    /// <summary>The present stores by entry.</summary>
    public IReadOnlyDictionary<int, AcceptorId> Present => _present;

    /// <summary>One of the bootstrap nodes when there are more nodes than entries, else null. For a successor, absent nodes can count, too.</summary>
    public AgreementPeer? Surplus { get; private set; }

    /// <summary>The number of present nodes that try before this one.</summary>
    public int Rank => _isByNumber
        ? _present.Values.Count(acceptor => acceptor.Node.CompareTo(_setup.Acceptor.Node) < 0)
        : _present.Keys.Count(index => index < OwnIndex);

    /// <summary>Describes the missing nodes.</summary>
    public string Missing => _isByNumber
        ? string.Create(CultureInfo.InvariantCulture, $"{_list.Entries.Length - _present.Count} of at most {_list.Entries.Length} nodes")
        : string.Join(", ", _list.Entries.Where((_, index) => !_present.ContainsKey(index)));

    public bool IsComplete => _present.Count == _list.Entries.Length;

    public AcceptorId? At(int index) => _present.TryGetValue(index, out var acceptor) ? acceptor : null;

    /// <summary>Updates the assignment from the present members.</summary>
    /// <param name="peers">The other members.</param>
    /// <param name="isProposing">Whether votes are being counted by entry, so that no assignment may change.</param>
    public void Update(IReadOnlyCollection<AgreementPeer> peers, bool isProposing)
    {
        _present.Clear();
        _present[OwnIndex] = _setup.Acceptor;
        var bootstrapNodes = peers
            .Where(peer => peer is { IsPresent: true, Notice: { OffersVote: true } notice }
                && ((notice.BootstrapIndex >= 0 && notice.BootstrapList == _list.Id) || (_inferred != Guid.Empty && notice.InferredBootstrapList == _inferred)))
            .OrderBy(peer => peer.Id)
            .ToList();
        if (_isByNumber)
        {
            Surplus = (_isSuccession ? [.. peers.Where(CountsForSuccessor)] : bootstrapNodes) is var all && all.Count >= _list.Entries.Length ? all[^1] : null;
            var present = bootstrapNodes.ConvertAll(peer => new AcceptorId(peer.Id, peer.Notice!.Store));
            if (!isProposing)
            {
                Part(present);
            }

            Enter(present);
        }

        foreach (var peer in bootstrapNodes)
        {
            var acceptor = new AcceptorId(peer.Id, peer.Notice!.Store);
            if (_isByNumber && _entries.TryGetValue(acceptor, out var entry))
            {
                _present.TryAdd(entry, acceptor); // if two present stores share an entry, the second one waits
            }
            else if (!_isByNumber && _list.IndexOf(peer.Address) is >= 0 and var index)
            {
                _present.TryAdd(index, acceptor); // a node fills only the entry of its own address
            }
        }
    }

    /// <summary>
    /// Whether a node counts for a successor: any bootstrap node with the same <c>Expect</c> and <c>ExpectOf</c>, even if it is disconnected. A node that
    /// left without a durable store does not count.
    /// </summary>
    private bool CountsForSuccessor(AgreementPeer peer) =>
        peer.Notice is { BootstrapIndex: >= 0 } notice && notice.Expect == _setup.Bootstrap.Expected && notice.ExpectOf == _setup.Bootstrap.Of && !(peer.Presence == PeerPresence.Left && !notice.IsDurable);

    /// <summary>Resolves entries that two present stores share. All but one of them lose it.</summary>
    private void Part(List<AcceptorId> present)
    {
        HashSet<int> taken = [OwnIndex];
        foreach (var acceptor in present)
        {
            if (_entries.TryGetValue(acceptor, out var entry) && !taken.Add(entry))
            {
                _entries.Remove(acceptor);
            }
        }
    }

    /// <summary>
    /// Gives each new store an entry: that of the node's earlier store, a free one, or one whose node is absent. Two stores may then share it, and
    /// only one at a time is asked.
    /// </summary>
    private void Enter(List<AcceptorId> present)
    {
        var taken = present.Where(_entries.ContainsKey).Select(acceptor => _entries[acceptor]).Append(OwnIndex).ToHashSet();
        foreach (var acceptor in present.Where(acceptor => !_entries.ContainsKey(acceptor)))
        {
            var free = Enumerable.Range(0, _list.Entries.Length).Where(index => !taken.Contains(index)).OrderBy(index => !_entries.Any(met => met.Value == index && met.Key.Node == acceptor.Node)).ThenBy(index => _entries.ContainsValue(index)).Append(-1).First();
            if (free >= 0)
            {
                _entries.Add(acceptor, free);
                taken.Add(free);
            }
        }
    }
}
