namespace Gossip;

/// <summary>A part that was added with <c>AddGossipApplication</c>. The container has one instance for each call.</summary>
/// <param name="Name">The name of the part, such as <c>cache</c>.</param>
/// <param name="NeedsMember">Whether the part works only on a member of the cluster.</param>
internal sealed record GossipApplicationPart(string Name, bool NeedsMember);
