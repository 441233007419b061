using System.Globalization;

namespace Gossip.Silos;

/// <summary>Finds the silos among the members, for clusters whose membership table another provider keeps.</summary>
internal static class SiloMembers
{
    /// <summary>The generation in a silo's address counts the seconds from this time to the silo's start.</summary>
    private static readonly DateTimeOffset GenerationEpoch = new(2022, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Gets the addresses of the silos that are present, and neither start nor stop.</summary>
    public static IEnumerable<string> Serving(ClusterView view) =>
        view.Present.Where(static member => !SiloMetadata.IsPaused(member)).Select(SiloMetadata.AddressOf).OfType<string>();

    /// <summary>Whether the rows are Orleans' membership. A cluster that has moved to another provider may still have its old rows.</summary>
    public static bool IsMembership(IReadOnlyCollection<SiloEntry> rows, ClusterView view)
    {
        var serving = Serving(view).ToHashSet(StringComparer.Ordinal);
        return serving.Count == 0 ? rows.Count > 0 : rows.Any(row => serving.Contains(row.Address));
    }

    /// <summary>Lists the silos among the members. On the node of a silo, Orleans' membership decides which of them are dead.</summary>
    public static IEnumerable<SiloEntry> List(ClusterView view, IReadOnlyList<ClusterMember> living)
    {
        foreach (var member in living.Concat(view.Members).DistinctBy(SiloMetadata.AddressOf, StringComparer.Ordinal))
        {
            if (SiloMetadata.AddressOf(member) is { } address)
            {
                var status = living.Any(silo => silo.Instance == member.Instance) ? StatusOfLiving(member) : "Dead";
                yield return new SiloEntry(member.Id.DisplayName, status, address, null, null, StartOf(address))
                {
                    Node = member.Id.DisplayName,
                    SiloName = MessageHostLink.SiloNameOf(member),
                };
            }
        }
    }

    /// <summary>Adds the cordons of the live silos. A cordon is metadata, so no row of a table has it.</summary>
    public static IEnumerable<SiloEntry> WithCordons(IEnumerable<SiloEntry> silos, IReadOnlyList<ClusterMember> living)
    {
        var members = living.ToLookup(SiloMetadata.AddressOf, StringComparer.Ordinal);
        return silos.Select(silo => silo.Status == "Dead" ? silo : WithCordon(silo, members[silo.Address].FirstOrDefault()));
    }

    /// <summary>Marks the silent silos. Without Orleans' membership, a node has taken them for dead.</summary>
    public static IEnumerable<SiloEntry> WithSilences(IEnumerable<SiloEntry> silos, IReadOnlyList<SilentSilo> silent) => silos.Select(
        silo => silent.FirstOrDefault(other => other.Address == silo.Address) is { } silence
            ? silo with { Status = silo.Status == "Dead" ? "Suspect" : silo.Status, Silence = silence.ToString(), IsCordonUnknown = silo.Cordon is null }
            : silo);

    /// <summary>Adds the names of the silos' nodes, which no row of a table has.</summary>
    public static IEnumerable<SiloEntry> WithNodes(IEnumerable<SiloEntry> rows, ClusterView view)
    {
        var members = view.Members.ToLookup(SiloMetadata.AddressOf, StringComparer.Ordinal);
        return rows.Select(row => row with { Node = members[row.Address].FirstOrDefault()?.Id.DisplayName });
    }

    /// <summary>Gets a silo's address without its generation.</summary>
    public static string EndpointOf(string address) => address.Split('@')[0];

    public static DateTimeOffset? StartOf(string address) =>
        address.Split('@') is [_, var generation] && int.TryParse(generation, CultureInfo.InvariantCulture, out var seconds)
            ? GenerationEpoch.AddSeconds(seconds)
            : null;

    private static SiloEntry WithCordon(SiloEntry silo, ClusterMember? member)
    {
        if (member is not null && SiloMetadata.CordonOf(member) is { } cordon)
        {
            return silo with { Cordon = cordon };
        }

        // A suspected silo may have been cordoned since its last packet.
        return silo with { IsCordonUnknown = member is null || member.State == MemberState.Suspect || MessageHostLink.LacksMetadata(member) };
    }

    private static string StatusOfLiving(ClusterMember member) => member switch
    {
        { State: MemberState.Suspect } => "Suspect",
        _ when SiloMetadata.IsStopping(member) => "ShuttingDown",
        _ when SiloMetadata.IsPaused(member) => "Joining",
        _ => "Active",
    };
}
