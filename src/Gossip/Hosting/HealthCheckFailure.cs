using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Hosting;

/// <summary>Creates failed results with the status that the application registered (<see cref="HealthCheckRegistration.FailureStatus"/>).</summary>
internal static class HealthCheckFailure
{
    public static HealthCheckResult Failed(
        this HealthCheckContext context, string description, Exception? exception = null, IReadOnlyDictionary<string, object>? data = null) =>
        new(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, description, exception, data);
}
