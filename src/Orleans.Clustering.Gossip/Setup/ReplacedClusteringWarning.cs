using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Warns if a later clustering provider takes the place of <c>UseGossipClustering()</c>. Orleans uses the last one in silence.</summary>
internal sealed partial class ReplacedClusteringWarning(ProviderChoice choice, IServiceProvider services, ILogger<ReplacedClusteringWarning> logger)
    : IConfigurationValidator
{
    /// <summary>Orleans' test clusters bring their own table, and their user has no call to remove.</summary>
    private const string TestingHost = "Orleans.TestingHost";

    public void ValidateConfiguration()
    {
        if (choice.FindReplacement(services)?.GetType() is { } provider && provider.Assembly.GetName().Name != TestingHost)
        {
            LogReplaced(provider.Name);
        }
    }

    [LoggerMessage(EventId = 107, Level = LogLevel.Warning,
        Message = "Orleans uses the clustering provider {Provider}, because it was registered after UseGossipClustering(). "
            + "Remove the later call, such as UseLocalhostClustering(). To keep that provider, call AddGossip() instead of UseGossipClustering().")]
    private partial void LogReplaced(string provider);
}
