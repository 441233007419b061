namespace Gossip.Agreement;

/// <summary>
/// The messages that the agreement wants to send, and its results. Its owner sends and reports them after each call, and clears the lists.
/// </summary>
internal sealed class AgreementOutbox
{
    /// <summary>Requests to acceptors, including this node's own.</summary>
    public List<(NodeId To, AcceptorRequest Request)> Requests { get; } = [];

    /// <summary>Replies of this node's acceptor, in order.</summary>
    public List<GatedReply> Replies { get; } = [];

    /// <summary>Changes for proposers, including this node's own.</summary>
    public List<(NodeId To, Proposal Proposal)> Proposals { get; } = [];

    /// <summary>Answers of this node's proposer. The session of each identifies its receiver.</summary>
    public List<ProposalAnswer> Answers { get; } = [];

    /// <summary>Finished calls of users.</summary>
    public List<ClientResult> Results { get; } = [];

    /// <summary>Results of surveys.</summary>
    public List<RegisterSurvey> Surveys { get; } = [];

    /// <summary>Messages about turns, also for this node's own users.</summary>
    public List<(NodeId To, TurnMessage Message)> Turns { get; } = [];

    /// <summary>Finished requests for turns. Number 0 means that the caller continues without one.</summary>
    public List<(long Ticket, ulong Number)> Granted { get; } = [];

    /// <summary>Events for the log.</summary>
    public List<AgreementEvent> Events { get; } = [];

    public void Clear()
    {
        Requests.Clear();
        Replies.Clear();
        Proposals.Clear();
        Answers.Clear();
        Results.Clear();
        Surveys.Clear();
        Turns.Clear();
        Granted.Clear();
        Events.Clear();
    }
}

/// <summary>
/// A reply that must not be sent before its record and all earlier ones are durable. Even a reply without a change can reveal earlier records.
/// </summary>
/// <param name="To">The sender of the request. The default value for none.</param>
/// <param name="Reply">The reply, or null when there is only a record.</param>
/// <param name="Record">The record to make durable first, or null.</param>
/// <param name="Checkpoint">The acceptor's whole state with that record.</param>
internal readonly record struct GatedReply(NodeInstance To, AcceptorReply? Reply, AcceptorRecord? Record, CheckpointRecord? Checkpoint);

/// <summary>An event for operators.</summary>
/// <param name="Kind">The kind of event.</param>
/// <param name="Text">The registers or nodes of the event, as text.</param>
internal readonly record struct AgreementEvent(AgreementEventKind Kind, string Text);

internal enum AgreementEventKind
{
    /// <summary>The node found a register.</summary>
    Joined,

    /// <summary>The node learned of a new epoch and its voters.</summary>
    EpochChanged,

    /// <summary>The voters could not be changed, because a new one did not answer.</summary>
    ReconfigurationFailed,

    /// <summary>A member belongs to another cluster.</summary>
    ForeignCluster,

    /// <summary>Another copy of this node's store was in use. The node does not vote any more, and its store must record that.</summary>
    StoreSuperseded,

    /// <summary>The voters are changing.</summary>
    Reconfiguring,

    /// <summary>A majority of the acceptors is provably lost.</summary>
    Lost,

    /// <summary>The node followed the successor of its register.</summary>
    Superseded,

    /// <summary>The node adopted another register that has its majority. The node is a client, or had no copy of its own register.</summary>
    Adopted,

    /// <summary>
    /// A member belongs to another successor of the same register, or to a successor although this node's register has its majority.
    /// </summary>
    RivalSuccessor,

    /// <summary>An operator made this node create a successor.</summary>
    Recovering,

    /// <summary>This node's proposer completed a change of the voters.</summary>
    Reconfigured,
}
