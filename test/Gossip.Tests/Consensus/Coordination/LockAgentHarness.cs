using Gossip.Coordination;
using Gossip.Primitives;

namespace Gossip.Tests.Coordination;

/// <summary>The locks of one node against a state that answers at once, unless the test holds the answers back.</summary>
internal sealed class LockAgentHarness
{
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);
    private static readonly NodeInstance Self = new(new NodeId(new UInt128(0, 1)), 1);

    private readonly LockOutbox _outbox = new();

    public LockAgentHarness() => Agent = new LockClient(Self, "here", LeaseTime, _outbox);

    public LockClient Agent { get; private set; }

    public CoordinationState State { get; set; } = CoordinationState.Empty;

    public List<LockUpdate> Updates { get; } = [];

    public List<(Ticket Ticket, CoordinationChange Change, Instant Deadline)> Unanswered { get; } = [];

    public List<CoordinationChange> Sent { get; } = [];

    public List<(Ticket, bool)> Confirmed { get; } = [];

    /// <summary>The number of locks in the answer to each renewal.</summary>
    public List<int> ListedLocks { get; } = [];

    public Instant Steady { get; set; } = Instant.Zero + TimeSpan.FromHours(1);

    public long WallTicks { get; set; } = TimeSpan.FromDays(100).Ticks;

    public long SleptTicks { get; set; }

    /// <summary>Whether changes stay in <see cref="Unanswered"/> until the test answers them or they time out.</summary>
    public bool IsCut { get; set; }

    public Moment Now => new(Steady, (ulong)(WallTicks / TimeSpan.TicksPerMicrosecond), Steady.Ticks + SleptTicks);

    /// <summary>Replaces the agent. Call it before the first request.</summary>
    public void UseLeaseTime(TimeSpan leaseTime) => Agent = new LockClient(Self, "here", leaseTime, _outbox);

    public long Request(string name, double patience = 1000)
    {
        var request = Agent.Request(Now, name, LockSharing.Exclusive, waits: true, Steady + TimeSpan.FromSeconds(patience));
        CarryOut();
        return request;
    }

    /// <summary>Another node takes a lock.</summary>
    public long Occupy(string name)
    {
        State = State.Apply(new OpenLease(new NodeInstance(new NodeId(new UInt128(0, 2)), 1), LeaseTime, ""), out var lease);
        State = State.Apply(new RequestLock(lease.Number, 1, name, LockSharing.Exclusive, Waits: true), out _);
        return lease.Number;
    }

    public void Free(long lease) => State = State.Apply(new ReleaseLock(lease, 1), out _);

    public void Pass(double seconds)
    {
        for (var end = Steady + TimeSpan.FromSeconds(seconds); Steady < end;)
        {
            var next = Instant.Min(end, Instant.Max(Agent.NextDeadline, Steady + TimeSpan.FromTicks(1)));
            WallTicks += (next - Steady).Ticks;
            Steady = next;
            foreach (var late in Unanswered.Where(item => item.Deadline <= Steady).ToList())
            {
                Unanswered.Remove(late);
                Agent.OnResult(Now, late.Ticket, result: null);
            }

            Agent.OnTick(Now);
            CarryOut();
        }
    }

    public void CarryOut()
    {
        while (_outbox.Changes.Count + _outbox.Updates.Count + _outbox.Confirmed.Count > 0)
        {
            Updates.AddRange(_outbox.Updates);
            Confirmed.AddRange(_outbox.Confirmed);
            Unanswered.AddRange(_outbox.Changes);
            Sent.AddRange(_outbox.Changes.Select(item => item.Change));
            _outbox.Clear();
            foreach (var item in IsCut ? [] : Unanswered.ToList())
            {
                Answer(item);
            }
        }
    }

    public void Answer((Ticket Ticket, CoordinationChange Change, Instant Deadline) item)
    {
        Unanswered.Remove(item);
        State = State.Apply(item.Change, out var result);
        if (item.Change is RenewLease)
        {
            ListedLocks.Add(result.HeldLocks.Length);
        }

        Agent.OnResult(Now, item.Ticket, result);
    }
}
