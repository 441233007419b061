using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Warns once that messages pass none of the application's grain call filters. It waits for a message, because handlers and middleware can be added at any
/// time.
/// </summary>
internal sealed partial class CallFilterWarning(IServiceProvider services, ILogger<CallFilterWarning> logger)
{
    /// <summary>The private class in which Orleans wraps a filter that is a delegate.</summary>
    private const string DelegateWrapper = "IncomingGrainCallFilterWrapper";

    private bool _hasChecked;

    /// <summary>Call this when a message reaches its handler without any middleware.</summary>
    public void OnUnguardedMessage()
    {
        if (_hasChecked || Interlocked.Exchange(ref _hasChecked, true))
        {
            return;
        }

        if (services.GetServices<IIncomingGrainCallFilter>().Any(static filter => !IsBuiltIn(filter.GetType())))
        {
            LogUnguarded();
        }
    }

    private static bool IsBuiltIn(Type filter) => filter.Name != DelegateWrapper && TypeOrigin.IsOrleansOrOurs(filter);

    [LoggerMessage(EventId = 52, Level = LogLevel.Warning,
        Message = "Gossip messages bypass this host's grain call filters. "
            + "If a filter authorizes calls, add the same check as middleware with GossipNode.Messages.Use.")]
    private partial void LogUnguarded();
}
