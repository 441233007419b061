using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>A bug in the state itself, which changes the result of operations or successions.</summary>
internal abstract class StateBug : CoordinationBug
{
    public override IRegisterFormat Format(IRegisterFormat format) => new FormatDecorator(this, format);

    public override CoordinationState? StateOf(IRegisterState? state) => ((StateDecorator?)state)?.Inner;

    public override IRegisterMaintenance Keeper(IRegisterMaintenance counts) => new Unwrapping(counts);

    /// <summary>The state after an operation.</summary>
    protected virtual CoordinationState Apply(CoordinationState before, CoordinationState after) => after;

    /// <summary>The state that a successor begins with.</summary>
    protected virtual CoordinationState Succeed(CoordinationState lost, CoordinationState successor) => successor;

    private sealed class FormatDecorator(StateBug bug, IRegisterFormat inner) : IRegisterFormat
    {
        public IRegisterState Empty { get; } = new StateDecorator(bug, (CoordinationState)inner.Empty);

        public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
        {
            var good = inner.TryRead(bytes, out state);
            state = new StateDecorator(bug, (CoordinationState)state);
            return good;
        }
    }

    private sealed class StateDecorator(StateBug bug, CoordinationState inner) : IRegisterState
    {
        public CoordinationState Inner => inner;

        public long Height => inner.Height;

        public bool IsLarge => inner.IsLarge;

        public int HistoryCapacity => inner.HistoryCapacity;

        public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
        {
            var after = bug.Apply(inner, (CoordinationState)inner.Apply(change, out result));
            return ReferenceEquals(after, inner) ? this : new StateDecorator(bug, after);
        }

        public ReadOnlyMemory<byte> Save() => inner.Save();

        public IEnumerable<byte[]> PiecesSince(IRegisterState basis) => inner.PiecesSince(((StateDecorator)basis).Inner);

        public IRegisterState? WithPiece(ReadOnlySpan<byte> piece) => inner.WithPiece(piece) is CoordinationState next ? new StateDecorator(bug, next) : null;

        public IRegisterState CreateSuccessor(long above) => new StateDecorator(bug, bug.Succeed(inner, (CoordinationState)inner.CreateSuccessor(above)));

        public ReadOnlyMemory<byte> CreateSuccessorChange(long above) => OperationFormat.TryRead(inner.CreateSuccessorChange(above).Span, out var restore)
            ? OperationFormat.Encode(new RestoreState(bug.Succeed(inner, ((RestoreState)restore).State)))
            : default;
    }

    private sealed class Unwrapping(IRegisterMaintenance inner) : KeeperDecorator(inner)
    {
        public override ReadOnlyMemory<byte> GetDueChange(Instant now, IRegisterState state) => base.GetDueChange(now, ((StateDecorator)state).Inner);

        public override void OnChosen(Instant now, IRegisterState state) => base.OnChosen(now, ((StateDecorator)state).Inner);

        public override TimeSpan? CoordinatorTimeout(IRegisterState state) => base.CoordinatorTimeout(((StateDecorator)state).Inner);
    }
}

/// <summary>A successor starts at the known version of the lost register, so it can repeat tokens.</summary>
internal sealed class EqualToken : StateBug
{
    public override long Floor(long clock) => 0;

    protected override CoordinationState Succeed(CoordinationState lost, CoordinationState successor) => successor with { Version = lost.Version };
}

/// <summary>A successor grants locks at once.</summary>
internal sealed class NoPause : StateBug
{
    protected override CoordinationState Succeed(CoordinationState lost, CoordinationState successor) =>
        successor with { Pause = TimeSpan.Zero, Locks = successor.Locks with { IsPaused = false } };
}

/// <summary>A refused operation does not count as a change, so a late copy of it can succeed.</summary>
internal sealed class ForgottenRefusal : StateBug
{
    protected override CoordinationState Apply(CoordinationState before, CoordinationState after) => after.Equals(before) ? before : after;
}
