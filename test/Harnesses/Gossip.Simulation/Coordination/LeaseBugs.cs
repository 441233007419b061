using System.Reflection;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>A coordinator confirms renewals without a round.</summary>
internal sealed class RenewalWithoutRound : CoordinationBug
{
    public override bool AnswersAlone(CoordinationNode node, Change change) =>
        node.Engine.IsLeading && OperationFormat.ReadHeader(change.Body.Span, out _) > 0;
}

/// <summary>A holder counts its lease from the moment at which the renewal was answered.</summary>
internal sealed class CountFromAnswer : CoordinationBug
{
    private static readonly FieldInfo Lease = typeof(LockClient).GetField("_lease", BindingFlags.Instance | BindingFlags.NonPublic)
        ?? throw new MissingFieldException(nameof(LockClient), "_lease");
    private static readonly FieldInfo Term = typeof(LeaseRenewer).GetField("_validity", BindingFlags.Instance | BindingFlags.NonPublic)
        ?? throw new MissingFieldException(nameof(LeaseRenewer), "_validity");

    public override void OnResult(LockClient agent, Moment now, Ticket ticket, CoordinationChange change, CoordinationResult? result)
    {
        agent.OnResult(now, ticket, result);
        if (agent.Validity is { } term && change is OpenLease or RenewLease && result?.Outcome == CoordinationOutcome.Done)
        {
            Term.SetValue(Lease.GetValue(agent), term with { SentAt = now });
        }
    }
}

/// <summary>A holder has no clock that counts sleep and cannot be set.</summary>
internal sealed class NoBootClock : CoordinationBug
{
    public override long BootTicks(long ticks) => 0;
}

/// <summary>A coordinator continues its measurements from an earlier term.</summary>
internal sealed class OldCounts : CoordinationBug
{
    public override IRegisterMaintenance Keeper(IRegisterMaintenance counts) => new Continued(counts);

    private sealed class Continued(IRegisterMaintenance inner) : KeeperDecorator(inner)
    {
        private bool _hasBegun;

        public override void OnBecameCoordinator(Instant now, RoundMetadata? note)
        {
            if (!_hasBegun)
            {
                base.OnBecameCoordinator(now, note);
            }

            _hasBegun = true;
        }
    }
}

/// <summary>A coordinator reuses a note for later rounds, so the note misses their renewals.</summary>
internal sealed class StaleNote : CoordinationBug
{
    public override IRegisterMaintenance Keeper(IRegisterMaintenance counts) => new Reusing(counts);

    private sealed class Reusing(IRegisterMaintenance inner) : KeeperDecorator(inner)
    {
        private ReadOnlyMemory<byte> _note;
        private Instant _reusedUntil;

        public override ReadOnlyMemory<byte> CreateRoundMetadata(Instant now)
        {
            if (now >= _reusedUntil)
            {
                (_note, _reusedUntil) = (base.CreateRoundMetadata(now), now + TimeSpan.FromSeconds(10));
            }

            return _note;
        }
    }
}

/// <summary>A coordinator ignores the note of its predecessor, and gives all leases their full time again.</summary>
internal sealed class IgnoredNote : CoordinationBug
{
    public override IRegisterMaintenance Keeper(IRegisterMaintenance counts) => new Forgetful(counts);

    private sealed class Forgetful(IRegisterMaintenance inner) : KeeperDecorator(inner)
    {
        public override void OnBecameCoordinator(Instant now, RoundMetadata? note) => base.OnBecameCoordinator(now, note: null);
    }
}

/// <summary>A coordinator does not notice that it was paused.</summary>
internal sealed class IgnoredGap : CoordinationBug
{
    public override IRegisterMaintenance Keeper(IRegisterMaintenance counts) => new Unaware(counts);

    private sealed class Unaware(IRegisterMaintenance inner) : KeeperDecorator(inner)
    {
        private Instant _last;

        public override void OnBecameCoordinator(Instant now, RoundMetadata? note)
        {
            _last = now;
            base.OnBecameCoordinator(now, note);
        }

        public override void OnTick(Instant now) => Fill(now);

        public override ReadOnlyMemory<byte> GetDueChange(Instant now, IRegisterState state)
        {
            Fill(now);
            return base.GetDueChange(now, state);
        }

        private void Fill(Instant now)
        {
            for (; _last < now; _last = Instant.Min(now, _last + LeaseTimers.Period))
            {
                base.OnTick(_last);
            }

            base.OnTick(now);
        }
    }
}

/// <summary>A release is sent only once, and its loss is not noticed.</summary>
internal sealed class SingleRelease : CoordinationBug
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    public override Instant Deadline(CoordinationChange change, Instant now, Instant deadline) => change is ReleaseLock ? now + Patience : deadline;

    public override void OnResult(LockClient agent, Moment now, Ticket ticket, CoordinationChange change, CoordinationResult? result) => agent.OnResult(
        now,
        ticket,
        change is ReleaseLock ? result ?? new CoordinationResult(CoordinationOutcome.Done, 0) : result is null ? null : result with { HeldLocks = [] });
}

/// <summary>Passes everything on.</summary>
internal abstract class KeeperDecorator(IRegisterMaintenance inner) : IRegisterMaintenance
{
    public Instant NextDeadline => inner.NextDeadline;

    public virtual void OnBecameCoordinator(Instant now, RoundMetadata? note) => inner.OnBecameCoordinator(now, note);

    public virtual ReadOnlyMemory<byte> CreateRoundMetadata(Instant now) => inner.CreateRoundMetadata(now);

    public bool IsUrgent(Change change) => inner.IsUrgent(change);

    public virtual void OnTick(Instant now) => inner.OnTick(now);

    public virtual void OnChangeReceived(Instant now, Change change) => inner.OnChangeReceived(now, change);

    public virtual ReadOnlyMemory<byte> GetDueChange(Instant now, IRegisterState state) => inner.GetDueChange(now, state);

    public virtual void OnChosen(Instant now, IRegisterState state) => inner.OnChosen(now, state);

    public virtual TimeSpan? CoordinatorTimeout(IRegisterState state) => inner.CoordinatorTimeout(state);
}
