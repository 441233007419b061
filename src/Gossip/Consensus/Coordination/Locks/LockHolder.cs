namespace Gossip;

/// <summary>A node that holds a lock, or is the leader of an election.</summary>
/// <param name="Name">The name of the lock or the election.</param>
/// <param name="Node">The node, with the generation that identifies this run of its process.</param>
/// <param name="Address">The address of the node, as <c>ip:port</c>.</param>
/// <param name="Token">The fencing token, as in <see cref="GossipLock.Token"/>.</param>
/// <param name="IsShared">Whether the lock is held with <see cref="LockOptions.Shared"/>.</param>
public sealed record LockHolder(string Name, NodeInstance Node, string Address, long Token, bool IsShared);
