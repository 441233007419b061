namespace Gossip.Paxos;

/// <summary>The initial content of a successor. A successor is the register that replaces a lost one.</summary>
/// <param name="Sessions">The stored results of changes to the lost register. They are kept so that a client's retry gets the original result.</param>
/// <param name="Body">The change that copies the lost register's state into the empty successor.</param>
/// <param name="Source">A description of where the state came from, for the log.</param>
/// <param name="Forgotten">The <see cref="RegisterValue.Forgotten"/> of the lost register.</param>
internal sealed record SuccessorContent(Sessions Sessions, ReadOnlyMemory<byte> Body, string Source, long Forgotten = 0)
{
    /// <summary>The successor's first state, if it is too large for <see cref="Body"/>, which is then empty.</summary>
    public IRegisterState? LargeState { get; init; }

    /// <summary>Starts from a copy, above the greatest height (version number) that any member has seen.</summary>
    public static SuccessorContent From(RegisterCopy copy, long height, PaxosSetup setup, VoterLag? lag = null)
    {
        var state = copy.Value?.State ?? setup.Format.Empty;
        var origin = copy.Register.Epoch > 0 ? $"epoch {copy.Register.Epoch}" : $"the earlier {setup.Name} {copy.Value?.HistoryId}";
        var lacking = lag is { Changes: var changes } ? $", which lacks about {changes} changes" : "";
        return new SuccessorContent(
            copy.Value?.Sessions ?? Sessions.None,
            state.IsLarge ? default : state.CreateSuccessorChange(height),
            copy.Value is null ? "an empty state" : $"copy {copy.Position} of {origin}, held by {copy.From}{lacking}",
            copy.Value?.Forgotten ?? 0)
        {
            LargeState = state.IsLarge ? state.CreateSuccessor(height) : null,
        };
    }

    /// <summary>Gets the first change of the successor. The change has no client, so its identity is derived from the successor's incarnation.</summary>
    public Change CreateChange(HistoryId historyId)
    {
        var bytes = historyId.Incarnation.ToByteArray(bigEndian: true);
        return new Change(new ChangeId(new NodeInstance(NodeId.Read(bytes), 1), 1), 1, Body);
    }
}
