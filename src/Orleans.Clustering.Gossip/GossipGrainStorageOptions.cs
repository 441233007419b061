using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>The options of one grain storage that <c>AddGossipGrainStorage</c> adds. They are named after the storage.</summary>
public sealed class GossipGrainStorageOptions : IStorageProviderSerializerOptions
{
    /// <summary>
    /// The serializer that writes state. State that the silo's default serializer wrote is still read. Default: the <see cref="IGrainStorageSerializer"/>
    /// that is registered with the storage's name as its key, or else the silo's default. In the configuration, <c>SerializerKey</c> names another key.
    /// </summary>
    /// <remarks>All silos need the same serializer.</remarks>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;
}
