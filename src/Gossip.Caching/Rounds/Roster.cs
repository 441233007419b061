using System.Collections.Immutable;

namespace Gossip.Caching;

/// <summary>
/// Finds the <see cref="Round"/> from this node's view and the status of the others. Every member counts as a node of the cache until it answers that it
/// has none. A state machine without tasks or clocks, and not thread-safe.
/// </summary>
internal sealed class Roster(EntryTable table, int copies)
{
    private const int MaxHistory = 8;

    private readonly Dictionary<NodeInstance, Peer> _peers = [];

    /// <summary>The last settled round, and the later ones with other owners.</summary>
    private readonly List<Round> _history = [];

    private ClusterView? _view;
    private ImmutableArray<ClusterMember> _members = [];
    private NodeStatus _own = new(Version: 1, Epoch: 1, Fingerprint: 0, copies, HandedOver: Round.None, Missed: []);

    /// <summary>Whether the cache had writes before this node came, which its journal therefore lacks.</summary>
    private bool _hasHeardOfWrites;
    private bool _isJournalPartial;

    public Round Round { get; private set; } = Round.BeforeStart;

    /// <summary>Whether this node has left the cluster. It hears of no more writes, so it must serve nothing.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The other nodes of the cache.</summary>
    public IEnumerable<ClusterMember> Others => _members.Where(static member => !member.IsLocal);

    /// <summary>The nodes that have not reported the same members as this one.</summary>
    public IEnumerable<ClusterMember> Disagreeing => Others.Where(member => StatusOf(member)?.Fingerprint != _own.Fingerprint);

    public void OnView(ClusterView view)
    {
        // Before the node has joined, it would take itself for the whole cache.
        if (view.Local.State == MemberState.Joining)
        {
            return;
        }

        (_view, HasEnded) = (view, view.Local.State is not (MemberState.Alive or MemberState.Suspect));
        foreach (var instance in _peers.Keys.Where(instance => view.Find(instance.Id)?.Instance != instance).ToList())
        {
            _peers.Remove(instance);
        }

        Update();
    }

    public void OnStopped()
    {
        HasEnded = true;
        Update();
    }

    /// <summary>
    /// Returns the number of entries that were dropped, because this node may have missed their writes. Null if the sender must try again, because this
    /// node does not see it as a member.
    /// </summary>
    public int? OnStatus(NodeInstance from, NodeStatus status)
    {
        if (_view?.Find(from.Id) is not { State: MemberState.Alive or MemberState.Suspect } member || member.Instance != from)
        {
            return null;
        }

        var (peer, dropped) = (PeerOf(from), 0);
        if (status.Version <= peer.Version)
        {
            return dropped;
        }

        if (status.Epoch > peer.Epoch)
        {
            table.BeginRound(Round.None);
            dropped = table.Drop(status.Missed);
            _hasHeardOfWrites |= status.Missed is not [];
            _own = _own with { Version = _own.Version + 1 }; // the sender may have discarded this node's status
            Round = Round with { Id = Round.None };
        }

        (peer.Version, peer.Epoch, peer.Status, peer.HasNoCache) = (status.Version, status.Epoch, status with { Missed = [] }, false);
        Update();
        return dropped;
    }

    /// <summary>Gets the status that a node still needs, or null.</summary>
    public NodeStatus? StatusFor(NodeInstance to) => _peers.GetValueOrDefault(to) is { IsMember: true } peer && peer.Acknowledged < _own.Version
        ? _own with { Missed = MissedBy(peer) }
        : null;

    public void OnAcknowledged(NodeInstance by, NodeStatus sent)
    {
        if (_peers.GetValueOrDefault(by) is { } peer)
        {
            peer.Acknowledged = sent.Version;
            if (sent.Epoch == _own.Epoch)
            {
                (peer.MissedFrom, peer.IsStranger, peer.Witnesses, peer.HasLostWitness) = (null, false, peer.HasLostWitness ? [] : peer.Witnesses, false);
            }
        }
    }

    public void OnNoCache(NodeInstance instance)
    {
        // A status may have overtaken the answer, from a node that has just begun to use the cache.
        if (_peers.GetValueOrDefault(instance) is { Status: null } peer)
        {
            peer.HasNoCache = true;
            Update();
        }
    }

    public void OnHandedOver(ulong round)
    {
        _own = _own with { Version = _own.Version + 1, HandedOver = round };
        Update();
    }

    /// <summary>Gives up this node's keys. It goes on reading and writing those of the others.</summary>
    public void Retire()
    {
        _own = _own with { Version = _own.Version + 1, Epoch = _own.Epoch + 1, Copies = 0 };
        Update();
    }

    private static ulong Hash(IEnumerable<string> parts) => KeySpace.Hash(string.Join(' ', parts)) | 1;

    private static string Name(ClusterMember member) => $"{member.Id}.{member.Instance.Generation}";

    private ulong[]? MissedBy(Peer peer) => peer.HasLostWitness ? null
        : peer.MissedFrom is not { } position ? []
        : peer.IsStranger && _isJournalPartial ? null
        : table.WrittenSince(position);

    private Peer PeerOf(NodeInstance instance) => _peers.TryGetValue(instance, out var peer) ? peer : _peers[instance] = new Peer();

    private NodeStatus? StatusOf(ClusterMember member) => member.IsLocal ? _own : _peers.GetValueOrDefault(member.Instance)?.Status;

    private void Update()
    {
        if (_view is null)
        {
            return;
        }

        _members = HasEnded ? [] : [.. _view.Members.Where(member =>
            member.IsLocal || (member.State is MemberState.Alive or MemberState.Suspect && !PeerOf(member.Instance).HasNoCache))];
        if (Hash(_members.Select(Name)) is var fingerprint && fingerprint != _own.Fingerprint)
        {
            OnNewMembers(fingerprint);
        }

        var id = HasEnded || Disagreeing.Any() ? Round.None : Hash(_members.Select(member => $"{Name(member)}.{StatusOf(member)!.Epoch}"));
        if (id != Round.Id)
        {
            table.BeginRound(id);
            if (id != Round.None && _hasHeardOfWrites && !_isJournalPartial)
            {
                OnJournalPartial();
            }

            Round = id == Round.None ? Round with { Id = id } : CreateRound(id);
        }

        if (Round.IsSettled != (id != Round.None && _members.All(member => StatusOf(member)!.HandedOver == id)))
        {
            Round = Round with { IsSettled = !Round.IsSettled };
            _history.RemoveAll(past => Round.IsSettled && !past.HasSameOwners(Round));
            foreach (var peer in _peers.Values.Where(peer => Round.IsSettled && peer.IsMember))
            {
                peer.Witnesses = []; // it has heard from all of them
            }
        }
    }

    /// <summary>
    /// The nodes that this one has seen so far learn of the earlier writes as it did, from their writers. As strangers, they would drop all entries if
    /// this node's status reached them only after this round has begun.
    /// </summary>
    private void OnJournalPartial()
    {
        _isJournalPartial = true;
        foreach (var peer in _peers.Values)
        {
            peer.IsStranger = false;
        }
    }

    private void OnNewMembers(ulong fingerprint)
    {
        _own = _own with { Version = _own.Version + 1, Epoch = _own.Epoch + 1, Fingerprint = fingerprint };
        var instances = _members.Select(static member => member.Instance).ToHashSet();
        foreach (var (instance, peer) in _peers)
        {
            if (peer.IsMember && !instances.Contains(instance))
            {
                (peer.Status, peer.MissedFrom) = (null, peer.MissedFrom ?? table.Position);
            }

            peer.IsMember = instances.Contains(instance);
            peer.HasLostWitness |= !peer.Witnesses.All(witness => instances.Contains(witness.Instance));
        }
    }

    /// <summary>While all nodes stop, they keep the entries for their last requests.</summary>
    private Round CreateRound(ulong id)
    {
        foreach (var absent in _peers.Values.Where(static peer => peer is { IsMember: false, IsStranger: false }))
        {
            absent.Witnesses = _members;
        }

        var keepers = _members.RemoveAll(member => StatusOf(member)!.Copies == 0);
        var most = Math.Max(1, _members.Max(member => StatusOf(member)!.Copies));
        var round = new Round(id, _members, new KeyOwners(keepers.IsEmpty ? _members : keepers), most, IsSettled: false);
        if (_history.Count > MaxHistory)
        {
            _history.Clear();
            _history.Add(Round.BeforeStart); // it has no owners, so every entry is sent again
        }

        if (!_history.Exists(round.HasSameOwners))
        {
            _history.Add(round);
        }

        return round with { History = [.. _history.Where(past => !past.HasSameOwners(round))] };
    }

    private sealed class Peer
    {
        /// <summary>Its latest status since it last became a member.</summary>
        public NodeStatus? Status { get; set; }

        public long Version { get; set; }

        public long Epoch { get; set; }

        public bool IsMember { get; set; }

        public bool HasNoCache { get; set; }

        /// <summary>The version of this node's status that it has.</summary>
        public long Acknowledged { get; set; }

        /// <summary>The position in the journal from which it may have missed writes, or null.</summary>
        public long? MissedFrom { get; set; } = 0;

        /// <summary>The nodes of the last round without it. Each knows a part of what it has missed.</summary>
        public ImmutableArray<ClusterMember> Witnesses { get; set; } = [];

        public bool HasLostWitness { get; set; }

        /// <summary>Whether it may lack writes from before this node came.</summary>
        public bool IsStranger { get; set; } = true;
    }
}
