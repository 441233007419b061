using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The changes of a <see cref="RegisterClient"/> that have a sequence number, but no answer yet. They are ordered by that number.</summary>
internal sealed class PendingChanges(NodeInstance self, int maxBypassedBytes)
{
    /// <summary>
    /// The number of unanswered changes at which further ones wait in the backlog. It keeps the queues of the network, the coordinator and the disks short, so
    /// that an urgent change passes them quickly. It is enough to fill the rounds of a busy coordinator.
    /// </summary>
    public const int MaxInFlight = 256;

    /// <summary>The total size of the unanswered changes at which further ones wait, in bytes.</summary>
    public const int MaxInFlightBytes = 512 * 1024;

    /// <summary>
    /// How far the sequence numbers may run ahead of the oldest unanswered change. The rest of <see cref="Sessions.MaxOutstanding"/> is left for urgent
    /// changes.
    /// </summary>
    private const int MaxSequenceSpan = Sessions.MaxOutstanding * 3 / 4;

    private readonly SortedList<ulong, PendingChange> _changes = [];
    private ulong _sequence;
    private int _keepingOrder;

    public IList<PendingChange> All => _changes.Values;

    public int Count => _changes.Count;

    /// <summary>The total size of their bodies.</summary>
    public int Bytes { get; private set; }

    public ulong FirstOutstanding => Count == 0 ? _sequence + 1 : _changes.GetKeyAtIndex(0);

    public bool HasCapacity => Count < MaxInFlight && Bytes < MaxInFlightBytes && _sequence + 1 - FirstOutstanding < MaxSequenceSpan;

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Never;
            foreach (var pending in All)
            {
                next = Instant.Min(next, Instant.Min(pending.Deadline, pending.RetryAt));
            }

            return next;
        }
    }

    public ChangeId TakeId() => new(self, ++_sequence);

    public PendingChange? Find(ChangeId id) => id.Session == self ? _changes.GetValueOrDefault(id.Sequence) : null;

    /// <summary>Whether a change is small, and would overtake no earlier change on the bypass.</summary>
    public bool FitsBypass(PendingChange change)
    {
        if (change.Body.Length > SlowLinkLimits.SmallChangeBytes)
        {
            return false;
        }

        if (_keepingOrder == 0 && Bytes <= maxBypassedBytes)
        {
            return true;
        }

        var bytes = change.Body.Length;
        foreach (var earlier in All)
        {
            if (earlier == change)
            {
                break;
            }

            bytes += earlier.Body.Length;
            if (earlier.KeepsOrder || bytes > maxBypassedBytes)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Records whether the latest copy of a change stays off the bypass, and so holds back the later changes.</summary>
    public void SetKeepsOrder(PendingChange pending, bool keepsOrder)
    {
        if (pending.KeepsOrder != keepsOrder)
        {
            pending.KeepsOrder = keepsOrder;
            _keepingOrder += keepsOrder ? 1 : -1;
        }
    }

    public void Add(PendingChange pending)
    {
        _changes.Add(pending.Id.Sequence, pending);
        Bytes += pending.Body.Length;
    }

    public void Remove(PendingChange pending)
    {
        SetKeepsOrder(pending, keepsOrder: false);
        _changes.Remove(pending.Id.Sequence);
        Bytes -= pending.Body.Length;
    }
}
