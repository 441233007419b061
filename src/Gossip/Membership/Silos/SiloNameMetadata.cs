using System.Text;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>Spreads the name that Orleans has for a silo. It is system metadata, so that it takes no room from the application's metadata.</summary>
internal static class SiloNameMetadata
{
    private const string Key = "silo-name";

    /// <summary>
    /// The longest name. It leaves most of the system metadata, which may have only 1 KiB, to essential entries. A StatefulSet's pod name has at most 63 bytes.
    /// </summary>
    private const int MaxBytes = 128;

    /// <summary>Gets a member's silo name as safe text, or null if it has announced none.</summary>
    public static string? Read(ClusterMember member) =>
        member.SystemMetadata.TryGet(Key, out string? name) ? UntrustedText.Clean(name, MaxBytes) : null;

    /// <summary>Leaves out a name that is too long, because a part of it could be the name of another silo.</summary>
    public static Task AnnounceAsync(INodeContext node, string? name, CancellationToken cancellationToken)
    {
        var clean = UntrustedText.Clean(name, int.MaxValue);
        var isUsable = !string.IsNullOrWhiteSpace(clean) && Encoding.UTF8.GetByteCount(clean) <= MaxBytes;
        return isUsable ? node.AnnounceAsync(Key, clean, cancellationToken) : Task.CompletedTask;
    }
}
