namespace Gossip;

/// <summary>A part that was added with <c>AddGossipApplication</c>. The container has one instance for each call.</summary>
internal sealed class GossipApplicationPart
{
    internal GossipApplicationPart(string name, bool needsMember) => (Name, MetadataKey, NeedsMember) = (name, $"gossip.unnamed.{name}", needsMember);

    /// <summary>Whether the part works only on a member of the cluster.</summary>
    public bool NeedsMember { get; }

    internal string Name { get; }

    /// <summary>The key under which a node without <see cref="GossipOptions.ApplicationName"/> announces the program that uses the part.</summary>
    internal string MetadataKey { get; }
}
