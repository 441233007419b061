using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Encodes complete register values. A complete value is stored in each checkpoint. It is also sent to acceptors that are new, or too far behind to
/// catch up from recent changes.
/// </summary>
internal sealed class ValueFormat(IRegisterFormat states)
{
    public IRegisterFormat States => states;

    /// <summary>The format of states in messages, where a large state is only a <see cref="StatePlaceholder"/>.</summary>
    public IRegisterFormat StatesInMessages { get; } = StatePlaceholder.AddTo(states);

    public static byte[] Encode(RegisterValue value)
    {
        var state = value.State.Save();
        return WireEncoding.Encode((value, state), static (ref writer, item) => RegisterValue.Write(ref writer, item.value, item.state));
    }
}
