using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Gossip.Hosting;

/// <summary>
/// Runs the readiness checks of this library's packages for <c>gossip doctor</c>. It leaves out the application's checks, which may be costly or
/// confidential. It also avoids <see cref="HealthCheckService"/>, which would log each result.
/// </summary>
internal sealed class LibraryHealthChecks(IServiceProvider services)
{
    private const string SchedulePrefix = "gossip-schedule-";

    private static readonly string[] Names = ["gossip", "gossip-silo", "gossip-cache", "gossip-data-protection", "gossip-signalr", "gossip-streams"];

    /// <summary>Gets the descriptions of the checks that are not Healthy.</summary>
    public async Task<string> DescribeAsync(CancellationToken cancellationToken)
    {
        List<string> problems = [];
        var registrations = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        foreach (var registration in registrations.Where(IsOfLibrary))
        {
            var result = await RunAsync(registration, cancellationToken).ConfigureAwait(false);
            if (result.Status != HealthStatus.Healthy)
            {
                problems.Add($"The health check '{registration.Name}' is {result.Status}. {result.Description}".TrimEnd());
            }
        }

        return string.Join(' ', problems);
    }

    private static bool IsOfLibrary(HealthCheckRegistration registration) =>
        Names.Contains(registration.Name, StringComparer.Ordinal) || registration.Name.StartsWith(SchedulePrefix, StringComparison.Ordinal);

    private async Task<HealthCheckResult> RunAsync(HealthCheckRegistration registration, CancellationToken cancellationToken)
    {
        try
        {
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                var check = registration.Factory(scope.ServiceProvider);
                return await check.CheckHealthAsync(new HealthCheckContext { Registration = registration }, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return new HealthCheckResult(registration.FailureStatus, e.Message);
        }
    }
}
