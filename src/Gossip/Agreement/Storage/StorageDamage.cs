namespace Gossip.Agreement;

/// <summary>
/// Damage that a start has found in a store. The store may have lost votes, so it never votes again. A new store, which is another acceptor, takes its
/// place, and becomes a voter by an ordinary change of the voters.
/// </summary>
/// <param name="File">The name of the damaged file.</param>
/// <param name="Problem">What is wrong with it, as the rest of a sentence.</param>
internal sealed record StorageDamage(string File, string Problem)
{
    /// <summary>Whether only the last write is missing, as after a power failure on a disk that reports its flushes too early.</summary>
    public bool IsOnlyLastWrite { get; init; }

    /// <summary>The folder to which the damaged files were moved.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Gets the part of a damaged store's state that a new store may keep: its copies, for a recovery, but no promise and no bootstrap slot.</summary>
    public static CheckpointRecord Salvage(Acceptor intact)
    {
        var (value, ballot) = intact.Value is { Configuration.Epoch: > 0 } ? (intact.Value, intact.AcceptedBallot) : (null, Ballot.None);
        return new CheckpointRecord(default, default, ballot, ballot, value, intact.PreviousValue, intact.PreviousBallot, intact.FollowedRegister);
    }
}

/// <summary>Says which damaged stores a start replaces. It refuses the others.</summary>
internal enum DamagePolicy
{
    Refuse,

    /// <summary>Replaces a store whose intact part still names its register.</summary>
    ReplaceIfRegisterIsKnown,

    /// <summary>Replaces any store, because the node can find the register through other nodes.</summary>
    Replace,
}
