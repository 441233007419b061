namespace Orleans.Clustering.Gossip;

/// <summary>Counts in the <see cref="RequestContext"/> how often a filter has sent a message because of a message, and ends that chain.</summary>
internal static class FilterRecursionGuard
{
    private const string Key = "gossip.filter-depth";
    private const int Max = 2;

    /// <summary>Call it in an async method, whose end undoes it.</summary>
    public static void Enter()
    {
        var depth = RequestContext.Get(Key) as int? ?? 0;
        if (depth >= Max)
        {
            throw new InvalidOperationException(
                "A grain call filter sends a message for each message that it sees, which would never end. "
                + $"Let it send nothing where call.Grain is {nameof(IMessageGateGrain)}.");
        }

        RequestContext.Set(Key, depth + 1);
    }

    /// <summary>A handler may send without a limit. Call it in an async method, whose end undoes it.</summary>
    public static void LeaveForHandler() => RequestContext.Remove(Key);
}
