namespace Gossip.Paxos;

/// <summary>
/// Damage that a start has found in a replica. The replica may have lost votes, so it never votes again. A new replica, which is another acceptor, takes its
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

    /// <summary>Gets the state that the replacement may keep: its copies, for a recovery, but no promise and no bootstrap slot.</summary>
    public static CheckpointRecord Salvage(Acceptor intact)
    {
        var value = intact.Value is { Configuration.Epoch: > 0 } ? intact.Value : null;
        var ballot = value is null ? Ballot.None : intact.AcceptedBallot;
        return new CheckpointRecord(default, default, ballot, ballot, value, intact.PreviousValue, intact.PreviousBallot, intact.FollowedRegister);
    }
}

/// <summary>Says which damaged replicas a start replaces. It refuses the others.</summary>
internal enum DamagePolicy
{
    Refuse,

    /// <summary>Replaces a replica whose intact part still names its register.</summary>
    ReplaceIfRegisterIsKnown,

    /// <summary>Replaces any replica, because the node can find the register through other nodes.</summary>
    Replace,
}
