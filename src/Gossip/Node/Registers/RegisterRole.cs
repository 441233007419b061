using Gossip.Tables;
using Gossip.Wire;

namespace Gossip.Node;

/// <summary>The differences between the registers of a node: their names, packets, facts and errors.</summary>
/// <param name="Name">The name in errors and log messages.</param>
/// <param name="Facts">The facts in which nodes publish what they know of the register.</param>
/// <param name="FirstMessage">The kind of its first message. The others follow in the order of <see cref="MessageKind.AcceptorRequest"/> and its successors.</param>
/// <param name="Unavailable">Creates the error for a call that had no answer in time, from the message and whether the change may still happen.</param>
/// <param name="Superseded">Creates the error from a message, for a node that still has a register which the other members have replaced.</param>
internal sealed record RegisterRole(
    string Name, RegisterFacts Facts, MessageKind FirstMessage, Func<string, bool, GossipException> Unavailable, Func<string, GossipException> Superseded)
{
    /// <summary>
    /// The height (version number) of the lock store is announced only when it reaches another multiple of this number. The height rises with each
    /// operation, but is needed only to create a successor when the lock store is lost.
    /// </summary>
    private const long CoordinationStep = 1 << 20;

    public static RegisterRole Table { get; } = new(
        "table",
        new RegisterFacts("agreement", TableFacts.Version),
        MessageKind.AcceptorRequest,
        static (message, mayHaveHappened) => new TableUnavailableException(message, mayHaveHappened),
        static message => new TableSupersededException(message));

    public static RegisterRole Coordination { get; } = new(
        "lock store",
        new RegisterFacts("coordination", "coordination.version", CoordinationStep),
        MessageKind.CoordinationRequest,
        static (message, mayHaveHappened) => new CoordinationUnavailableException(message, mayHaveHappened),
        static message => new CoordinationUnavailableException($"{message} Stop this node, remove its data directory, and start it again.", mayHaveHappened: false));

    /// <summary>Converts a general message kind, such as <see cref="MessageKind.AcceptorRequest"/>, to the kind that this register sends.</summary>
    public MessageKind ToWire(MessageKind kind) => kind - MessageKind.AcceptorRequest + FirstMessage;

    /// <summary>Converts a received message kind back to the general one. The result is not a known kind when the message belongs to another register.</summary>
    public MessageKind FromWire(MessageKind kind) => kind - FirstMessage + MessageKind.AcceptorRequest;
}
