
namespace Orleans.Clustering.Gossip;

/// <summary>Refuses a later clustering provider in the place of <c>UseGossipClustering()</c>. Orleans would use it in silence.</summary>
internal sealed class ReplacedClusteringCheck(ProviderChoice choice, IServiceProvider services) : IConfigurationValidator
{
    /// <summary>Orleans' test clusters bring their own table, and their user has no call to remove.</summary>
    public const string TestingHost = "Orleans.TestingHost";

    public void ValidateConfiguration()
    {
        if (choice.FindReplacement(services)?.GetType() is { } provider && provider.Assembly.GetName().Name != TestingHost)
        {
            throw new OrleansConfigurationException(
                $"The clustering provider {provider.Name} was registered after UseGossipClustering(), and would take its place. "
                + "Remove the later call, such as UseLocalhostClustering(). To keep that provider, call AddGossip() instead of UseGossipClustering().");
        }
    }
}
