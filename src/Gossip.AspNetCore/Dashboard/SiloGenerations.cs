using Gossip.Silos;

namespace Gossip.AspNetCore;

/// <summary>Tells the runs of a silo apart. Orleans keeps a dead row for each, but only the latest run of a node can be a problem.</summary>
internal static class SiloGenerations
{
    public const string Replaced = "Replaced";

    /// <summary>Marks each dead run that a later run of its node, or at its address, has followed. It gets the name of that node.</summary>
    public static IEnumerable<SiloEntry> MarkEnded(IReadOnlyCollection<SiloEntry> silos)
    {
        var latestFirst = silos.OrderByDescending(static silo => SiloMembers.StartOf(silo.Address)).ToList();
        var byNode = latestFirst.Where(static silo => silo.Node is not null).ToLookup(static silo => silo.Node, StringComparer.Ordinal);
        var byEndpoint = latestFirst.ToLookup(static silo => SiloMembers.EndpointOf(silo.Address), StringComparer.Ordinal);
        foreach (var silo in silos)
        {
            var latest = byNode[silo.Node].Concat(byEndpoint[SiloMembers.EndpointOf(silo.Address)]).FirstOrDefault(other => IsLater(other, silo));
            yield return silo.Status == "Dead" && latest is not null ? silo with { Status = Replaced, Node = silo.Node ?? latest.Node } : silo;
        }
    }

    private static bool IsLater(SiloEntry first, SiloEntry second) => SiloMembers.StartOf(first.Address) > SiloMembers.StartOf(second.Address);
}
