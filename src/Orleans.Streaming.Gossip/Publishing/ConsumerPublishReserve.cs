using Gossip.Coordination;

namespace Orleans.Streaming.Gossip;

/// <summary>
/// Lets consumers publish while the backlog is full. They would otherwise wait for room that only their own end can free. So an event has a depth: the
/// number of deliveries in which it was published. Each depth may exceed the limit by one more step, and the last stage of a pipeline never lacks room.
/// </summary>
internal static class ConsumerPublishReserve
{
    public const int MaxDepth = 8;

    /// <summary>The highest limit that leaves room for all steps.</summary>
    public const int MaxLimit = CoordinationLimits.MaxBacklogBytes - (MaxDepth * Step);

    /// <summary>More than the largest write.</summary>
    private const int Step = 2 * 1024 * 1024;

    /// <summary>The depth travels in the <see cref="RequestContext"/>, so it also reaches the grains that a consumer calls.</summary>
    private const string DepthKey = "#gossip.depth";

    public static int HeadroomOf(int depth) => depth * Step;

    public static void EnterDelivery(int depthOfEvent) => RequestContext.Set(DepthKey, Math.Min(depthOfEvent + 1, MaxDepth));

    /// <summary>Takes the depth out of a publisher's copy of its context.</summary>
    public static int TakeDepth(Dictionary<string, object>? context) =>
        context?.Remove(DepthKey, out var value) == true && value is int depth ? Math.Clamp(depth, 0, MaxDepth) : 0;
}
