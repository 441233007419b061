using Gossip.Tables;
using Gossip.Wire;

namespace Gossip.Registers;

/// <summary>
/// Describes what differs between a node's two replicated registers, the table and the lock store: names, message kinds, gossip keys and exceptions.
/// </summary>
/// <param name="Name">The name in errors and log messages.</param>
/// <param name="Facts">The keys under which nodes gossip what they know of the register.</param>
/// <param name="FirstMessageKind">
/// The register's first message kind. Its other kinds follow in the same order as the kinds after <see cref="MessageKind.AcceptorRequest"/>.
/// </param>
/// <param name="CreateUnavailableException">
/// Creates the exception for a call that timed out. Its arguments are the message, and whether the change may still take effect.
/// </param>
/// <param name="CreateSupersededException">
/// Creates the exception for a node that still uses a register that the other members have replaced. Its argument is the message.
/// </param>
internal sealed record RegisterRole(
    string Name,
    RegisterFacts Facts,
    MessageKind FirstMessageKind,
    Func<string, bool, GossipException> CreateUnavailableException,
    Func<string, GossipException> CreateSupersededException)
{
    /// <summary>
    /// The height (version number) of the lock store is announced only when it reaches the next multiple of this number. Announcing each height would cause
    /// gossip for every operation. Other nodes need the height only to replace a lock store that has lost its majority for good.
    /// </summary>
    private const long CoordinationHeightStep = 1 << 20;

    public static RegisterRole Table { get; } = new(
        "table",
        new RegisterFacts("agreement", TableFacts.Version),
        MessageKind.AcceptorRequest,
        static (message, mayHaveHappened) => new TableUnavailableException(message, mayHaveHappened),
        static message => new TableSupersededException(message));

    public static RegisterRole Coordination { get; } = new(
        "lock store",
        new RegisterFacts("coordination", "coordination.version", CoordinationHeightStep),
        MessageKind.CoordinationRequest,
        static (message, mayHaveHappened) => new CoordinationUnavailableException(message, mayHaveHappened),
        static message =>
            new CoordinationUnavailableException($"{message} Stop this node, remove its data directory, and start it again.", mayHaveHappened: false));

    /// <summary>Converts a general message kind, such as <see cref="MessageKind.AcceptorRequest"/>, to the kind that this register sends.</summary>
    public MessageKind ToWire(MessageKind kind) => kind - MessageKind.AcceptorRequest + FirstMessageKind;

    /// <summary>Converts a received message kind back to the general one. The result is not a known kind if the message belongs to another register.</summary>
    public MessageKind FromWire(MessageKind kind) => kind - FirstMessageKind + MessageKind.AcceptorRequest;
}
