namespace Gossip;

/// <summary>Reports that the node is starting with the given options.</summary>
/// <param name="Options">The options. They contain the cluster's encryption keys, so do not log them.</param>
public sealed record NodeConfigured(GossipOptions Options) : NodeEvent;
