using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// The output of a <see cref="RegisterClient"/>: messages to send and results to report. The client's owner processes and clears the lists after each call to
/// the client.
/// </summary>
internal sealed class ClientOutbox
{
    public List<(NodeId To, Proposal Proposal)> Proposals { get; } = [];

    public List<AcceptorRequest> Requests { get; } = [];

    public List<ClientResult> Results { get; } = [];

    public void Clear()
    {
        Proposals.Clear();
        Requests.Clear();
        Results.Clear();
    }
}

/// <summary>The result of a read or a change.</summary>
/// <param name="Ticket">The number of the call.</param>
/// <param name="Status">The outcome.</param>
/// <param name="Result">The result of a change, or the answer to the question of a read.</param>
/// <param name="Value">The value that a read returned. Null if the read got an answer instead.</param>
/// <param name="SilentAcceptors">The acceptors that did not answer before the timeout.</param>
/// <param name="WasBusy">Whether the voters were overloaded: they said so, or were still answering earlier changes of this node.</param>
internal sealed record ClientResult(
    Ticket Ticket,
    ClientStatus Status,
    ReadOnlyMemory<byte> Result = default,
    RegisterValue? Value = null,
    IReadOnlyList<AcceptorId>? SilentAcceptors = null,
    bool WasBusy = false)
{
    /// <summary>The node that answered the question of a read.</summary>
    public NodeId Source { get; init; }
}

internal enum ClientStatus
{
    /// <summary>The change was decided, or the value was read.</summary>
    Done,

    /// <summary>The deadline passed, and nothing was changed: the call was a read, or the change was never sent.</summary>
    NotSent,

    /// <summary>
    /// No majority answered before the deadline. The change may have been applied already, or may be applied later. A read shows whether it has been applied so
    /// far.
    /// </summary>
    Unknown,

    /// <summary>The node stopped, and nothing was changed.</summary>
    Stopped,

    /// <summary>The node stopped after it had sent the change. The change may have been applied already, or may be applied later.</summary>
    Abandoned,

    /// <summary>The change was refused, because an earlier attempt may have been applied and its result is no longer stored.</summary>
    Forgotten,
}
