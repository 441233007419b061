using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>
/// Describes what differs between a node's two replicated registers, the table and the lock store: names, message kinds, gossip keys and exceptions.
/// </summary>
/// <param name="Name">The name in errors and log messages.</param>
/// <param name="MetricLabel">The name in metrics.</param>
/// <param name="SizeOf">Gets the size of a state in bytes.</param>
/// <param name="Keys">The keys under which nodes gossip what they know of the register.</param>
/// <param name="FirstMessageKind">
/// The register's first message kind. Its other kinds follow in the same order as the kinds after <see cref="MessageKind.AcceptorRequest"/>.
/// </param>
/// <param name="CreateUnavailableException">
/// Creates the exception for a call that timed out. Its arguments are the message, and whether the change may still take effect.
/// </param>
/// <param name="CreateSupersededException">
/// Creates the exception for a node that still uses a register that the other members have replaced. Its argument is the message.
/// </param>
/// <param name="Export">Writes a copy that a successor replaces.</param>
internal sealed record RegisterRole(
    string Name,
    string MetricLabel,
    Func<IRegisterState, long> SizeOf,
    RegisterGossipKeys Keys,
    MessageKind FirstMessageKind,
    Func<string, bool, GossipException> CreateUnavailableException,
    Func<string, GossipException> CreateSupersededException,
    RegisterExport Export)
{

    /// <summary>Converts a general message kind, such as <see cref="MessageKind.AcceptorRequest"/>, to the kind that this register sends.</summary>
    public MessageKind ToWire(MessageKind kind) => kind - MessageKind.AcceptorRequest + FirstMessageKind;

    /// <summary>Converts a received message kind back to the general one. The result is not a known kind if the message belongs to another register.</summary>
    public MessageKind FromWire(MessageKind kind) => kind - FirstMessageKind + MessageKind.AcceptorRequest;
}

/// <summary>The keys under which nodes gossip what they know of one replicated register (the table or the lock store).</summary>
/// <param name="Announcement">The key of a node's <see cref="PaxosAnnouncement"/>.</param>
/// <param name="Height">The key of the register's version number (see <see cref="IRegisterState.Height"/>), which the coordinator announces.</param>
/// <param name="HeightStep">The version number is announced only when it reaches the next multiple of this number.</param>
/// <param name="TableAnnouncement">For the lock store, the key of the table's announcement. See <see cref="PaxosPeer.TableAnnouncement"/>.</param>
internal sealed record RegisterGossipKeys(string Announcement, string Height, long HeightStep = 1, string? TableAnnouncement = null);
