using System.Globalization;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Identifies one epoch of one register. An epoch is the period in which one list of voters applies. Each request to an acceptor carries this identifier, and
/// is valid only in that epoch.
/// </summary>
/// <param name="Id">
/// The register's <see cref="HistoryId.Incarnation"/>. In epoch 0 the register does not exist yet, so this is the identity of the list of bootstrap nodes.
/// </param>
/// <param name="Epoch">The epoch.</param>
internal readonly record struct RegisterId([Field(2)] Guid Id, [Field(3)] long Epoch)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id:N}/{Epoch}");
}
