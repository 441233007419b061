using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes a whole <see cref="CoordinationState"/>. Fields from newer library versions are preserved.</summary>
/// <param name="leaseTime">The lease duration that this node uses; see <see cref="CoordinationState.LocalLeaseTime"/>.</param>
internal sealed class CoordinationFormat(TimeSpan leaseTime) : IRegisterFormat
{
    public IRegisterState Empty { get; } = CoordinationState.Empty with { LocalLeaseTime = leaseTime };

    public static byte[] Encode(CoordinationState state)
    {
        if (state.IsLarge)
        {
            throw new InvalidOperationException("A large state is encoded only in pieces. The whole form is that of a small store, which has other limits.");
        }

        var log = state.Store.Log.ForEncoding(CoordinationLimits.MaxBytes - state.Bytes, state.Store);
        return WireEncoding.Encode(state with { Store = state.Store with { Log = log } }, CoordinationSnapshot.Write);
    }

    public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
    {
        var good = TryReadState(bytes, out var read);
        state = good ? read! with { LocalLeaseTime = leaseTime } : Empty;
        return good;
    }

    public static bool TryReadState(ReadOnlySpan<byte> bytes, out CoordinationState? state)
    {
        state = CoordinationSnapshot.TryRead(bytes, out var saved) ? saved.Restore(StoreEntries.Empty) : null;
        return state is not null;
    }
}
