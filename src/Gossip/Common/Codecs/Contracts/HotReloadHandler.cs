using System.Reflection.Metadata;
using Gossip.Codecs;

[assembly: MetadataUpdateHandler(typeof(HotReloadHandler))]

namespace Gossip.Codecs;

/// <summary>Forgets what is known about types when hot reload has changed them. Otherwise a new member would be neither written nor missed.</summary>
internal static class HotReloadHandler
{
    /// <summary>Whoever keeps a contract must get it again when this has changed.</summary>
    public static int Generation { get; private set; }

    /// <summary>The runtime calls this method by its name, after it has cleared the caches of reflection and of System.Text.Json.</summary>
    public static void UpdateApplication(Type[]? _)
    {
        PayloadContracts.Clear();
        ValueLayout.Clear();
        Generation++;
    }
}
