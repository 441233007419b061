using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A bug in the transfer of large states.</summary>
internal abstract class TransferBug : RegisterBug
{
    public override RegisterSetup Draw(ulong seed) => RegisterRun.DrawPlain(seed) with { IsLarge = true };
}

/// <summary>A voter takes the state that it holds for the one that a request names.</summary>
internal sealed class HeldStateForAny : TransferBug
{
    public override T Receive<T>(RegisterNode node, T message) =>
        message is Accept && FullValueAccessor.In(message) is { State: StatePlaceholder } && node.Acceptor.Value is { State.IsLarge: true } held
            ? FullValueAccessor.WithState(message, held.State)
            : message;
}

/// <summary>A proposer builds on its own voter's value, even if a promise reports a later one.</summary>
internal sealed class PromiseWithoutState : TransferBug
{
    public override T Receive<T>(RegisterNode node, T message) =>
        message is Promise { Delta.Full.State: StatePlaceholder } promise && node.Acceptor.Value is { State.IsLarge: true } held
            && held.Configuration.Equals(promise.Delta.Full.Configuration)
            ? (T)(object)(promise with { Delta = ValueDelta.Of(held) })
            : message;
}

/// <summary>A receiver applies the pieces to the empty state, whatever their basis is.</summary>
internal sealed class ForgottenBasis : TransferBug
{
    public override T Receive<T>(RegisterNode node, T message) => message is StateChunk chunk ? (T)(object)(chunk with { Base = Position.None }) : message;
}
