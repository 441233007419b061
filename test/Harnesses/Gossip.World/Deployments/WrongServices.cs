namespace Gossip.World;

/// <summary>The ways in which a Service can be wrong. The logs and the health checks must name a cure that works.</summary>
internal static class WrongServices
{
    private const int UnlistedEvent = 111;
    private const int UnusableListEvent = 120;

    /// <summary>A Service that is not headless has one address, which belongs to no pod. One with another selector omits a pod too.</summary>
    public static async Task ListVirtualAddressAsync(Deployment cluster)
    {
        cluster.List.Distort = static (_, _) => [99];
        await cluster.World.PassAsync(45);

        var health = await cluster[0].Process.CheckHealthAsync();
        DemandLoggedOnce(cluster, UnlistedEvent);
        if (!cluster[0].Node.IsUnlisted
            || !health.Description!.Contains("headless Service (clusterIP: None) with publishNotReadyAddresses", StringComparison.Ordinal))
        {
            throw new ViolationException("advice", $"an unlisted node is {health.Status}: {health.Description}");
        }

        cluster.List.Distort = static (_, machines) => machines;
    }

    /// <summary>The name of a Service without pods does not resolve. A short failure of DNS looks the same, and needs no warning.</summary>
    public static async Task FailLookupsAsync(Deployment cluster)
    {
        foreach (var seconds in new[] { 10, 100 })
        {
            cluster.List.Distort = static (_, _) => throw new InvalidOperationException("The name does not resolve.");
            await cluster.World.PassAsync(seconds);
            cluster.List.Distort = static (_, machines) => machines;
            await cluster.World.PassAsync(5);
        }

        DemandLoggedOnce(cluster, UnusableListEvent);
    }

    private static void DemandLoggedOnce(Deployment cluster, int eventId)
    {
        var count = cluster[0].Process.Logged.Count(logged => logged == eventId);
        if (count != 1)
        {
            throw new ViolationException("advice", $"{cluster[0]} has logged the event {eventId} {count} times");
        }
    }
}
