using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// The output of a <see cref="Proposer"/>: requests to send and results to report. The proposer's owner processes and clears the lists after each call to the
/// proposer.
/// </summary>
internal sealed class ProposerOutbox
{
    public List<AcceptorRequest> Requests { get; } = [];

    public List<ProposalOutcome> Outcomes { get; } = [];

    /// <summary>Acceptors that are lost for good, because their node has a different store.</summary>
    public List<AcceptorId> Lost { get; } = [];

    /// <summary>Finished changes of the voters. <c>Succeeded</c> is true if the new voters have taken over.</summary>
    public List<(ImmutableArray<AcceptorId> Voters, bool Succeeded)> Reconfigured { get; } = [];

    public void Clear()
    {
        Requests.Clear();
        Outcomes.Clear();
        Lost.Clear();
        Reconfigured.Clear();
    }
}

/// <summary>The outcome of a change at this proposer.</summary>
/// <param name="Ticket">The number of the request.</param>
/// <param name="Verdict">The outcome.</param>
/// <param name="Result">The result of the change.</param>
/// <param name="Value">The chosen value after the round, for a decided change.</param>
/// <param name="Ballot">The ballot in which the value was chosen.</param>
/// <param name="Leader">The other proposer to ask, if any.</param>
internal readonly record struct ProposalOutcome(
    long Ticket, Verdict Verdict, ReadOnlyMemory<byte> Result = default, RegisterValue? Value = null, Ballot Ballot = default, NodeInstance Leader = default);

/// <summary>The outcome of a change. The numbers are part of the wire format.</summary>
internal enum Verdict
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

    /// <summary>The change was refused for good. An earlier attempt may have been applied, and its result is no longer stored.</summary>
    Forgotten = 8,
}
