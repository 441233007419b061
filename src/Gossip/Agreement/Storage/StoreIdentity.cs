using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>The contents of a data directory's identity file: which store the directory holds, and which node owns it.</summary>
/// <param name="Version">The version of the file layout.</param>
/// <param name="Store">The identity of the store, chosen at random when it was created.</param>
/// <param name="Node">The node that created the store.</param>
/// <param name="OpenCount">The number of times that the store has been opened. Of two copies of one store, the one with the lower number is outdated.</param>
/// <param name="IsOutdated">Whether another copy of the store has been in use. If so, this copy must never vote again.</param>
/// <param name="OpenToken">
/// A random value that is written each time the store is opened. If a process later reads a different value, another process has taken over the store.
/// </param>
/// <param name="Label">
/// The configured names of the node and its cluster. Null if the directory was written by a library version that did not store them.
/// </param>
internal sealed record StoreIdentity(
    int Version, Guid Store, NodeId Node, long OpenCount, bool IsOutdated = false, Guid OpenToken = default, StoreLabel? Label = null)
{
    public const int CurrentVersion = 1;

    private const int VersionField = 1;
    private const int StoreField = 2;
    private const int NodeField = 3;
    private const int OpenCountField = 4;
    private const int OutdatedField = 5;
    private const int OpenTokenField = 6;
    private const int ClusterField = 7;
    private const int ServiceField = 8;
    private const int NameField = 9;
    private const int MaxTextBytes = 1024;

    public byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, StoreIdentity identity) =>
    {
        writer.Number(VersionField, identity.Version);
        AgreementFields.Write(ref writer, StoreField, identity.Store);
        writer.Id(NodeField, identity.Node);
        writer.Number(OpenCountField, (ulong)identity.OpenCount);
        writer.Flag(OutdatedField, identity.IsOutdated);
        AgreementFields.Write(ref writer, OpenTokenField, identity.OpenToken);
        if (identity.Label is { } label)
        {
            writer.Text(ClusterField, label.ClusterName);
            writer.Text(ServiceField, label.ServiceId);
            writer.Text(NameField, label.Name);
        }
    });

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoreIdentity identity)
    {
        var version = 0;
        Guid store = default, openToken = default;
        NodeId node = default;
        ulong openCount = 0;
        var isOutdated = false;
        string cluster = "", service = "", name = "";
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case VersionField:
                    reader.Read(ref version);
                    break;
                case StoreField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out store);
                    break;
                case NodeField:
                    reader.Read(ref node);
                    break;
                case OpenCountField:
                    reader.Read(ref openCount);
                    break;
                case OutdatedField:
                    reader.Read(ref isOutdated);
                    break;
                case OpenTokenField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out openToken);
                    break;
                case ClusterField:
                    reader.Read(ref cluster, MaxTextBytes);
                    break;
                case ServiceField:
                    reader.Read(ref service, MaxTextBytes);
                    break;
                case NameField:
                    reader.Read(ref name, MaxTextBytes);
                    break;
            }
        }

        identity = new StoreIdentity(
            version, store, node, (long)openCount, isOutdated, openToken, cluster.Length > 0 ? new StoreLabel(cluster, service, name) : null);
        return good && !reader.Malformed && version > 0;
    }
}
