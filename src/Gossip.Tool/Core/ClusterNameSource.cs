namespace Gossip.Tool;

/// <summary>The source of the tool's cluster name and service id. Settings do not show whether a silo or its host has added gossip.</summary>
internal enum ClusterNameSource
{
    /// <summary>The section <c>Gossip</c>, and then Orleans' ids, as in a silo.</summary>
    Silo,

    /// <summary>The section <c>Gossip</c> alone, as in a node with seeds of its own on a silo's host.</summary>
    Host,

    /// <summary>The service id of a silo that configures none.</summary>
    SiloDefault,
}
