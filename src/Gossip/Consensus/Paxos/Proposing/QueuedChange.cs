using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>A change that is queued at a proposer.</summary>
/// <param name="Ticket">The number of the request.</param>
/// <param name="Change">The change.</param>
/// <param name="Deadline">The time at which the client stops waiting.</param>
/// <param name="After">See <see cref="Proposal.After"/>.</param>
internal sealed record QueuedChange(Ticket Ticket, Change Change, Instant Deadline, long? After)
{
    /// <summary>The outcome to report once a majority has accepted the change's round.</summary>
    public ProposalStatus Status { get; set; }

    public ReadOnlyMemory<byte> Result { get; set; }
}
