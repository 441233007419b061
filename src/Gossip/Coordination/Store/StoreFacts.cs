using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Coordination;

/// <summary>What a writer knows of the store and its readers when it chooses the forms of a value.</summary>
/// <param name="IsHalfFull">Whether the application's entries could no longer all double.</param>
/// <param name="HasSiloOf04">Whether a silo runs that finds Orleans' form only if that comes first.</param>
/// <param name="HasOlderReader">Whether another node before 0.6 runs, which finds the MessagePack only if that comes first.</param>
internal readonly record struct StoreFacts(bool IsHalfFull = false, bool HasSiloOf04 = false, bool HasOlderReader = false)
{
    public static StoreFacts Of(INodeContext node, Audience audience, StoreUsage? usage)
    {
        var members = audience.View.Present;
        return new(
            IsHalfFull: usage?.Shares.Any(static share => share is { Name: "application" or "entries", Percent: >= 50 }) == true,
            HasSiloOf04: members.Any(ReadableForms.IsSiloWithSingleForm),
            HasOlderReader: members.Any(static member => member.Abilities.ReadsOnlyWholeLayout) || node.ClientDirectory.Find(IsOlderClient) is not null);
    }

    /// <summary>A client of 0.4 does not show whether it has Orleans, so it gets what its own version wrote.</summary>
    private static bool IsOlderClient(PeerAbilities client) => client.UsesStore && client.ReadsOnlyWholeLayout && !client.ExpectsSingleForm;
}
