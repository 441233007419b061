using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>The identity of a change. The change is applied at most once, even if it is sent several times and to several proposers.</summary>
/// <param name="Session">The client's session, which is identified by its node and generation.</param>
/// <param name="Sequence">The sequence number of the change within the session, starting at 1.</param>
internal readonly record struct ChangeId([Field(1)] NodeInstance Session, [Field(2)] ulong Sequence)
{
    public override string ToString() => $"{Session}+{Sequence}";
}

/// <summary>A change to a register, requested by a client.</summary>
/// <param name="Id">The identity of the change.</param>
/// <param name="FirstOutstanding">
/// The lowest sequence number that the client is still waiting for. Results with lower numbers are discarded, and changes with lower numbers are ignored if
/// they arrive late (Lee et al. 2015, "RIFL" §3).
/// </param>
/// <param name="Body">
/// The encoded change, which is passed to <see cref="IRegisterState.Apply"/>. An empty body changes nothing: the client sends it only to confirm that the state
/// is current.
/// </param>
[WireMessage]
internal sealed partial record Change(
    [Inline] ChangeId Id, [Field(3)] ulong FirstOutstanding, [Field(4, MayShare = true)] ReadOnlyMemory<byte> Body)
{
    private bool IsWellFormed() => !Id.Session.Id.IsNone && Id.Sequence != 0;
}
