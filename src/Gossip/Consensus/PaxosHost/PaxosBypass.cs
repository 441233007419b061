using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>
/// Lets the small packets of a register, such as votes and renewals, overtake large frames. After an answer to or from a member has been late, they are copied
/// to the bypass of a loaded or stalled connection. The receiver handles the copy that arrives first. Thread-safe.
/// </summary>
internal sealed class PaxosBypass(INodeContext node)
{
    private const int MaxRecent = 128;

    /// <summary>The number of received ids that are remembered. A duplicate that slips through does no harm to Paxos.</summary>
    private const int MaxSeen = 2048;

    /// <summary>How long packets are copied after a late answer. It spans several renewals of a lease.</summary>
    private static readonly TimeSpan CopyTime = TimeSpan.FromSeconds(10);

    /// <summary>The age up to which the packets from before a late answer are copied too.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, ValueStopwatch> _sinceLate = [];
    private readonly List<(NodeId To, byte[] Packet, ValueStopwatch Age)> _uncopied = [];
    private ulong[]? _seen;
    private ulong _lastId = node.TimeProvider.CreateFirstId(); // a register that is opened again must not reuse its ids

    public static bool Carries(ClusterMember to, MessageKind kind, int bytes) =>
        bytes <= (kind == MessageKind.Proposal ? SlowLinkLimits.SmallProposalBytes : SlowLinkLimits.SmallBytes);

    /// <summary>Takes the id by which the receiver recognises the second copy of a packet.</summary>
    public ulong TakeId() => Interlocked.Increment(ref _lastId);

    /// <summary>Whether a packet with an id arrives for the first time.</summary>
    public bool IsFirstCopy(NodeInstance from, ulong id)
    {
        var seen = LazyInitializer.EnsureInitialized(ref _seen, static () => new ulong[MaxSeen]);
        var key = SeededRandom.Mix(SeededRandom.Mix(from.Generation) ^ (uint)from.Id.GetHashCode()) + id;
        return Interlocked.Exchange(ref seen[key % MaxSeen], key) != key;
    }

    /// <summary>Handles a packet with an id that was queued on the ordinary connection.</summary>
    public void OnQueued(ClusterMember to, byte[] packet)
    {
        if (IsLate(to.Id) && TrySend(to, packet))
        {
            return;
        }

        lock (_gate)
        {
            if (_uncopied.Count == MaxRecent)
            {
                _uncopied.RemoveRange(0, MaxRecent / 4);
            }

            _uncopied.Add((to.Id, packet, ValueStopwatch.StartNew(node.TimeProvider)));
        }
    }

    /// <summary>Handles a late answer. Copies the recent packets, one of which is probably the cause, and then sends a heartbeat or its reply.</summary>
    public void OnLate(ClusterMember to, byte[] heartbeat, bool isStalled)
    {
        var isMember = node.SpreadsMetadata; // after a pause of the coordinator, thousands of clients would each dial it
        if (node.Transport.GetBypass(to.Endpoint, isStalled && isMember) is null)
        {
            return;
        }

        List<byte[]> packets;
        lock (_gate)
        {
            foreach (var (member, _) in _sinceLate.Where(late => late.Value.Elapsed > CopyTime))
            {
                _sinceLate.Remove(member);
            }

            _sinceLate[to.Id] = ValueStopwatch.StartNew(node.TimeProvider);
            packets = [.. _uncopied.Where(sent => sent.To == to.Id && sent.Age.Elapsed <= MaxAge).Select(static sent => sent.Packet)];
            _uncopied.RemoveAll(sent => sent.To == to.Id);
        }

        foreach (var packet in packets.Append(heartbeat))
        {
            TrySend(to, packet);
        }
    }

    private bool IsLate(NodeId member)
    {
        lock (_gate)
        {
            return _sinceLate.TryGetValue(member, out var sinceLate) && sinceLate.Elapsed <= CopyTime;
        }
    }

    /// <summary>Changes the packet, whose first copy the transport has already taken.</summary>
    private bool TrySend(ClusterMember to, byte[] packet)
    {
        PacketHeader.WriteKind(packet, PacketKind.PaxosBypass);
        return node.Transport.GetBypass(to.Endpoint, isStalled: true)?.TrySend(packet) == true;
    }
}
