using System.Text.Json.Serialization;

namespace Gossip.Coordination;

/// <summary>The user's handle of a lock that this node holds.</summary>
internal class LockHandle(IHeldLock held) : GossipLock
{
    public override string Name => held.Name;

    public override long Token => held.Token;

    [JsonIgnore] // an override does not inherit it
    public override CancellationToken Lost => held.Lost;

    public override bool IsHeld => held.IsHeld;

    public override Task ConfirmAsync(CancellationToken cancellationToken = default) => held.ConfirmAsync(cancellationToken).AsTask();

    public override Task ReleaseAsync(NodeId next = default) => held.ReleaseAsync(next).AsTask();
}
