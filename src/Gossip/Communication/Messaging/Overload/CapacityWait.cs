using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>How long a publication may wait for room behind its handler: in an inbox, or at a client.</summary>
/// <param name="Deadline">The end of its timeout, on the monotonic clock.</param>
/// <param name="Timeout">The length of that timeout.</param>
internal readonly record struct CapacityWait(Instant Deadline, TimeSpan Timeout)
{
    /// <summary>False for the default value.</summary>
    public bool IsAllowed => Timeout > TimeSpan.Zero;
}
