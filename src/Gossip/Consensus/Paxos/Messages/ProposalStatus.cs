namespace Gossip.Paxos;

/// <summary>The outcome of a change. The numbers are part of the wire format.</summary>
internal enum ProposalStatus
{
    /// <summary>No outcome yet.</summary>
    None = 0,

    /// <summary>A majority has decided the change. <see cref="ProposalOutcome.Result"/> has the result.</summary>
    Decided = 1,

    /// <summary>The client has already abandoned the change.</summary>
    Stale = 2,

    /// <summary>The change was refused, and can be retried. This client, or all clients together, have too many outstanding changes.</summary>
    Busy = 3,

    /// <summary>
    /// Another proposer is active. The change may have been decided anyway. Resending it to that proposer with the same identity returns its actual result.
    /// </summary>
    NotLeader = 4,

    /// <summary>No majority answered in time. The change may still be decided.</summary>
    TimedOut = 5,

    /// <summary>The proposer does not know a register yet.</summary>
    NoRegister = 6,

    /// <summary>The change was not applied, because it has no <see cref="Proposal.After"/> yet. The client resends it with the serial in the answer.</summary>
    NeedsSerial = 7,

    /// <summary>The change was refused permanently. An earlier attempt may have been applied, and its result is no longer stored.</summary>
    Forgotten = 8,
}
