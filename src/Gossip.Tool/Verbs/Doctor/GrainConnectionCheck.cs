using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Says how Orleans' ports are protected, and names the silos that keep that level low.</summary>
internal static class GrainConnectionCheck
{
    private const string Subject = "grain connections";

    public static IEnumerable<Finding> Run(IEnumerable<ClusterMember> members, bool hasKey)
    {
        var silos = members.Where(static member => SiloMetadata.AddressOf(member) is not null).ToLookup(SiloMetadata.ConnectionsOf, StringComparer.Ordinal);
        if (!hasKey || silos.Count == 0)
        {
            return [];
        }

        if (silos.Contains(null))
        {
            return Note($"Orleans' ports admit processes without the key, because these silos are Open: {NamesOf(silos[null])}. "
                + "To close the ports, set Gossip:GrainConnections to Authenticated on all silos.");
        }

        if (silos.Count > 1)
        {
            return Note($"Calls of these silos are not encrypted, because they are only Authenticated: {NamesOf(silos[SiloMetadata.Authenticated])}. "
                + "Set Gossip:GrainConnections to Encrypted there too.");
        }

        return [new(Subject, Severity.Good, silos.Contains(SiloMetadata.Encrypted) ? "They need the key, and are encrypted." : "They need the key.")];
    }

    private static Finding[] Note(string text) => [new(Subject, Severity.Note, text)];

    private static string NamesOf(IEnumerable<ClusterMember> silos) => string.Join(", ", silos.Select(static silo => silo.Name));
}
