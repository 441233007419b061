using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Notifies a node that its lock request was granted, or that the state of the locks and the store has a new version. The coordinator (the node that proposes
/// changes) sends it. Delivery is not guaranteed.
/// </summary>
/// <param name="Lease">The number of the receiving node's lease; 0 if the event only announces a new version.</param>
/// <param name="Request">The number of the request that was granted.</param>
/// <param name="Token">The fencing token of the granted lock.</param>
/// <param name="Version">The version of the state.</param>
internal readonly record struct CoordinationEvent(long Lease, long Request, long Token, long Version)
{
    private const int LeaseField = 1;
    private const int RequestField = 2;
    private const int TokenField = 3;
    private const int VersionField = 4;
    private const int SizeHint = 64;

    public byte[] Encode() => WireEncoding.Encode(
        this,
        static (ref WireWriter writer, CoordinationEvent item) =>
        {
            writer.Number(LeaseField, (ulong)item.Lease);
            writer.Number(RequestField, (ulong)item.Request);
            writer.Number(TokenField, (ulong)item.Token);
            writer.Number(VersionField, (ulong)item.Version);
        },
        SizeHint);

    public static bool TryRead(ReadOnlySpan<byte> bytes, out CoordinationEvent result)
    {
        ulong lease = 0, request = 0, token = 0, version = 0;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case LeaseField:
                    reader.Read(ref lease);
                    break;
                case RequestField:
                    reader.Read(ref request);
                    break;
                case TokenField:
                    reader.Read(ref token);
                    break;
                case VersionField:
                    reader.Read(ref version);
                    break;
            }
        }

        result = new CoordinationEvent((long)lease, (long)request, (long)token, (long)version);
        return !reader.Malformed;
    }
}
