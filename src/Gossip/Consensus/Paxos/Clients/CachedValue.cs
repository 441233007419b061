namespace Gossip.Paxos;

/// <summary>The latest chosen value that a client keeps, so that it gets later values as deltas. Pure (no I/O or clocks).</summary>
/// <param name="own">The node's acceptor, if reads ask <see cref="ReadQueries"/>. The client then keeps a value only on a standby.</param>
internal sealed class CachedValue(Acceptor? own)
{
    public RegisterValue? Value { get; private set; }

    /// <summary>The ballot in which <see cref="Value"/> was chosen.</summary>
    public Ballot Ballot { get; private set; }

    /// <summary>The greatest height that an answer has named. A successor must start above it, even if this node has no value.</summary>
    public long Height { get; private set; }

    public void OnHeight(long height) => Height = Math.Max(Height, height);

    public void Set(RegisterValue value, Ballot ballot) => (Value, Ballot) = (value, ballot);

    /// <summary>Drops a value that is not needed, and replaces one that the acceptor has too, so that the node does not hold the state twice.</summary>
    public void Trim(RegisterId register, bool isStandby)
    {
        if (own is null)
        {
            return;
        }

        if (!isStandby)
        {
            Value = null;
        }
        else if (own.Value is { } held && held.Position == Value?.Position)
        {
            Value = held;
        }
        else if (own.Register == register && IsBehind(own))
        {
            // A standby copies only chosen values, so its acceptor's value is chosen.
            Value = own.Value;
            Ballot = own.AcceptedBallot;
        }
    }

    private bool IsBehind(Acceptor acceptor) =>
        Value?.HistoryId.Incarnation != acceptor.Register.Id || Value.Position.Revision < acceptor.Value!.Position.Revision;
}
