using Gossip.Primitives;
using Gossip.Silos;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// Tells the log and the health check that a serving silo acknowledges no messages. A silo acknowledges them before their handlers end, so a slow or failing
/// handler raises no alarm. Neither does a <see cref="SilentSilo"/>, which has its own report. Thread-safe.
/// </summary>
internal sealed partial class DeliveryStallReporter(LaneTable table, NodeInstance target, LaneEngine engine)
{
    /// <summary>Several times what a relay or a new connection needs.</summary>
    private const int StalledSeconds = 10;

    /// <summary>How long an alarm outlasts the last attempt to send. Without attempts, no acknowledgement can end it.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);
    private static readonly Instant NotRaised = Instant.LongAgo;

    private AtomicInstant _raisedUntil = new(NotRaised);

    /// <summary>The silo, the cause and the next step, or null if there is no alarm.</summary>
    public string? Problem => table.Now < _raisedUntil.Value ? FindProblem() : null;

    public void OnStalled()
    {
        var now = table.Now;
        if (FindProblem() is { } problem && _raisedUntil.Exchange(now + Lifetime) <= now)
        {
            LogRaised(table.Host.Logger, problem);
        }
    }

    public void OnPacketSent()
    {
        var isOver = _raisedUntil.Value != NotRaised && engine.StalledSeconds == 0;
        if (isOver && _raisedUntil.Exchange(NotRaised) != NotRaised && FindSilo() is { } silo)
        {
            var name = NameOf(silo);
            LogEnded(table.Host.Logger, name);
        }
    }

    [LoggerMessage(430, LogLevel.Warning, "{Problem}")]
    private static partial void LogRaised(ILogger logger, string problem);

    [LoggerMessage(431, LogLevel.Information, "Messages are reaching silo {Silo} again.")]
    private static partial void LogEnded(ILogger logger, string silo);

    private static string NameOf(ClusterMember silo) => SiloMetadata.AddressOf(silo) is { } address ? $"{address} (node {silo.Name})" : silo.Name;

    private ClusterMember? FindSilo()
    {
        var routing = table.Routing;
        return routing.StateOf(target).Serves && routing.View.Find(target.Id) is { IsPresent: true } silo ? silo : null;
    }

    private string? FindProblem()
    {
        if (engine.StalledSeconds < StalledSeconds || FindSilo() is not { } silo || table.Routing.StateOf(silo).IsSilent)
        {
            return null;
        }

        var cause = engine.HasFailures ? "no connection to it can be opened" : "it does not acknowledge them";
        return $"Messages to silo {NameOf(silo)} keep failing, because {cause}. "
            + $"Check that firewalls allow TCP to {silo.Endpoint}, and that the silo is not paused or overloaded.";
    }
}
