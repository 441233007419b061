using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The output of an <see cref="PaxosEngine"/>: messages to send and results to report. The engine's owner processes and clears the lists after each call
/// to the engine.
/// </summary>
internal sealed class PaxosOutbox
{
    private (int Requests, int Replies, int Answers) _sendable;

    /// <summary>Requests to acceptors, including this node's own.</summary>
    public List<(NodeId To, AcceptorRequest Request)> Requests { get; } = [];

    /// <summary>Replies of this node's acceptor, in order.</summary>
    public List<DurableReply> Replies { get; } = [];

    /// <summary>Changes for proposers, including this node's own.</summary>
    public List<(NodeId To, Proposal Proposal)> Proposals { get; } = [];

    /// <summary>Answers of this node's proposer. Each answer goes to the node whose session it names.</summary>
    public List<ProposalAnswer> Answers { get; } = [];

    /// <summary>The results of finished reads and changes.</summary>
    public List<ClientResult> Results { get; } = [];

    /// <summary>The results of surveys, which ask the members for their copies of the register.</summary>
    public List<RegisterSurvey> Surveys { get; } = [];

    /// <summary>Messages about turns (see <see cref="WriteTurnQueue"/>), including those addressed to this node.</summary>
    public List<(NodeId To, TurnMessage Message)> Turns { get; } = [];

    /// <summary>Finished requests for turns, each with the number of the granted turn. The number 0 means that the caller continues without a turn.</summary>
    public List<(Ticket Ticket, ulong Number)> GrantedTurns { get; } = [];

    /// <summary>Events for the log.</summary>
    public List<PaxosEvent> Events { get; } = [];

    /// <summary>The number of messages in each list whose large states the <see cref="StateTransfer"/> has already replaced with placeholders.</summary>
    public ref (int Requests, int Replies, int Answers) Sendable => ref _sendable;

    public void Clear()
    {
        _sendable = default;
        Requests.Clear();
        Replies.Clear();
        Proposals.Clear();
        Answers.Clear();
        Results.Clear();
        Surveys.Clear();
        Turns.Clear();
        GrantedTurns.Clear();
        Events.Clear();
    }
}

/// <summary>
/// An acceptor's reply, which must not be sent until its record and all earlier records are durable. Even a reply that has no record must wait, because it
/// can reveal the state that earlier records created. <c>PaxosRouter.Send</c> passes it to <c>StorageWriter</c>, which does the waiting.
/// </summary>
/// <param name="To">The node that sent the request, or the default value if there was no request.</param>
/// <param name="Reply">The reply, or null when there is only a record.</param>
/// <param name="Record">The record to make durable first, or null.</param>
/// <param name="Checkpoint">The acceptor's complete state after the record was applied, or null if there is no record.</param>
internal readonly record struct DurableReply(NodeInstance To, AcceptorReply? Reply, AcceptorRecord? Record, CheckpointRecord? Checkpoint);

/// <summary>An event to log for operators.</summary>
/// <param name="Kind">The kind of event.</param>
/// <param name="Text">A description of the registers or nodes involved.</param>
internal readonly record struct PaxosEvent(PaxosEventKind Kind, string Text);

internal enum PaxosEventKind
{
    /// <summary>The node found a register.</summary>
    Joined,

    /// <summary>The node learned of a new epoch and its voters.</summary>
    EpochChanged,

    /// <summary>The voters could not be changed, because a new voter did not answer.</summary>
    ReconfigurationFailed,

    /// <summary>A member belongs to another cluster.</summary>
    ForeignCluster,

    /// <summary>Another copy of this node's storage has been in use. The node stops voting, and must mark its storage as outdated.</summary>
    StoreSuperseded,

    /// <summary>The voters are changing.</summary>
    Reconfiguring,

    /// <summary>A majority of the acceptors is provably lost.</summary>
    Lost,

    /// <summary>The node switched to the successor of its register.</summary>
    Superseded,

    /// <summary>
    /// The node switched to an unrelated register that has a majority. It does so only if it is a client, or had no copy of its own register.
    /// </summary>
    Adopted,

    /// <summary>The node left a register without data directories for an unrelated one. See <see cref="TableConflictRule"/>.</summary>
    GaveWay,

    /// <summary>A member uses a different successor of the same register, or uses a successor although this node's register still has a majority.</summary>
    RivalSuccessor,

    /// <summary>This node creates a successor from a copy.</summary>
    Succeeding,

    /// <summary>This node creates a successor, although no copy has survived.</summary>
    BeginningEmpty,

    /// <summary>An operator made this node create a successor.</summary>
    Recovering,

    /// <summary>This node's proposer completed a change of the voters.</summary>
    Reconfigured,

    /// <summary>This node has fetched the whole of a large state.</summary>
    Transferred,
}
