using System.Security.Cryptography;
using System.Text;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>Spreads which silos deliver the events of a stream provider. The key has a hash of its name, because system metadata is small.</summary>
internal static class StreamReaderMetadata
{
    private const string Prefix = "streams.";

    public static string KeyOf(string provider) => $"{Prefix}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(provider)), 0, 6)}";

    public static Task AnnounceAsync(INodeContext node, string provider, bool isReading, CancellationToken cancellationToken) =>
        node.AnnounceAsync(KeyOf(provider), isReading ? (MetadataValue?)true : null, cancellationToken);

    /// <summary>Lists the silos that have any provider.</summary>
    public static IEnumerable<ClusterMember> List(ClusterView view) =>
        view.Present.Where(static member => member.SystemMetadata.Keys.Any(static key => key.StartsWith(Prefix, StringComparison.Ordinal)));

    /// <summary>Whether a silo runs 0.14. It announces no provider, and leaves the delivery to Orleans' pulling agents.</summary>
    public static bool HasOldSilo(ClusterView view) => view.Present.Any(static member => member.IsBefore015 && SiloMetadata.AddressOf(member) is not null);

    /// <summary>Describes that no silo delivers the events of a provider. Returns null if one does, or may.</summary>
    public static string? FindProblem(ClusterView view, string provider)
    {
        var key = KeyOf(provider);
        if (HasOldSilo(view) || view.Present.Any(member => member.SystemMetadata.ContainsKey(key)))
        {
            return null;
        }

        return $"No running silo has the stream provider '{UntrustedText.Clean(provider, UntrustedText.MaxQuoted)}', so its events wait in the store. "
            + "Call AddGossipStreams with that name on a silo, or correct the publisher's name.";
    }
}
