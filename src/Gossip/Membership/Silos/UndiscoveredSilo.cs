namespace Gossip.Silos;

/// <summary>A silo whose node gossip has not found. Nothing can be sent to it, but a result must name it.</summary>
/// <param name="Address">The address by which Orleans knows the silo.</param>
/// <param name="IsActive">Whether Orleans lists the silo as active. Otherwise only a caller has named it.</param>
internal sealed record UndiscoveredSilo(string Address, bool IsActive)
{
    /// <summary>The identity that stands for the silo in results.</summary>
    public NodeInstance Instance { get; } = new(NodeId.Derive("silos", Address), 1);

    public string Error => IsActive
        ? $"Orleans lists the silo {Address} as active, but its tags have not arrived by gossip. Check that it runs gossip, and that its gossip port is open"
        : $"the silo {Address} is unknown to this node. Check that it is active. A restarted silo has a new address";
}
