using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The output of a <see cref="Proposer"/>: requests to send and results to report. The proposer's owner processes and clears the lists after each call to the
/// proposer.
/// </summary>
internal sealed class ProposerOutbox
{
    public List<AcceptorRequest> Requests { get; } = [];

    public List<ProposalOutcome> Outcomes { get; } = [];

    /// <summary>Acceptors that are permanently lost, because their node has a different replica id.</summary>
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
/// <param name="Status">The outcome.</param>
/// <param name="Result">The result of the change.</param>
/// <param name="Value">The chosen value after the round, for a decided change.</param>
/// <param name="Ballot">The ballot in which the value was chosen.</param>
/// <param name="Leader">The other proposer to ask, if any.</param>
internal readonly record struct ProposalOutcome(
    Ticket Ticket,
    ProposalStatus Status,
    ReadOnlyMemory<byte> Result = default,
    RegisterValue? Value = null,
    Ballot Ballot = default,
    NodeInstance Leader = default);
