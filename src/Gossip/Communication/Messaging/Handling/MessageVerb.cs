namespace Gossip;

/// <summary>The kind of a message.</summary>
public enum MessageVerb
{
    /// <summary>A message without a reply.</summary>
    Message = 0,

    /// <summary>A request, whose sender waits for a reply.</summary>
    Request = 1,

    /// <summary>A stream between two nodes. Only middleware sees this value. See <see cref="GossipStreams"/>.</summary>
    Stream = 2,
}
