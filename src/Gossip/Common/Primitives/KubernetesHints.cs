namespace Gossip.Primitives;

/// <summary>The text that follows every fault of a list of all nodes.</summary>
internal static class KubernetesHints
{
    /// <summary>Names all conditions, because a node sees only the addresses of a name, and cannot tell which one is not met.</summary>
    public const string Service = "On Kubernetes, one headless Service (clusterIP: None) with publishNotReadyAddresses must select all silos";
}
