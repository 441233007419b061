using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Finds the layout of stored values that the running nodes of older releases need.</summary>
/// <remarks>
/// Version 0.5 finds both forms only in the whole layout. Otherwise it sees the form that comes first, as all earlier versions do. Version 0.4 wrote
/// Orleans' form alone where the common one may lose something, so its silos expect that form first.
/// </remarks>
internal static class OlderStoreReaders
{
    public static StoreReaders Find(INodeContext node, ClusterView view, bool storesWholeValues)
    {
        if (view.Present.Any(ReadableForms.IsSiloWithSingleForm))
        {
            return StoreReaders.NeedOrleansFirst;
        }

        var hasOlderMember = view.Present.Any(static member => member.Capabilities.ReadsOnlyWholeLayout);
        var hasOlderClient = node.ClientDirectory.Find(NeedsWhole) is not null;
        return storesWholeValues || hasOlderMember || hasOlderClient ? StoreReaders.NeedWhole : StoreReaders.ReadAll;
    }

    /// <summary>A client of 0.4 does not show whether it has Orleans, so it gets what its own version wrote.</summary>
    private static bool NeedsWhole(PeerCapabilities client) => client.UsesStore && client.ReadsOnlyWholeLayout && !client.ExpectsSingleForm;
}
