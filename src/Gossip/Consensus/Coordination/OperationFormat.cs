using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes operations on the locks and the store, and their results.</summary>
internal static class OperationFormat
{
    public const int KindField = 1;
    public const int RenewKind = 2;
    public const int AdvanceTimeKind = 8;
    public const int RestoreKind = 9;

    public static byte[] Encode(CoordinationChange change) => WireEncoding.Encode(change, CoordinationChange.Write);

    public static byte[] Encode(CoordinationResult result) => WireEncoding.Encode(result, CoordinationResult.Write);

    public static bool TryRead(ReadOnlySpan<byte> bytes, out CoordinationChange change) => CoordinationChange.TryRead(bytes, out change);

    public static bool TryReadResult(ReadOnlySpan<byte> bytes, out CoordinationResult result) => CoordinationResult.TryRead(bytes, out result);

    /// <summary>Reads only the fields that the coordinator (the node that proposes changes) needs before it applies an operation. Copies nothing.</summary>
    /// <param name="bytes">The operation.</param>
    /// <param name="hasTimeToLive">Whether the operation writes an entry with a time to live.</param>
    /// <returns>The number of the lease that the operation renews; 0 if it is not a renewal.</returns>
    public static long ReadHeader(ReadOnlySpan<byte> bytes, out bool hasTimeToLive)
    {
        var good = OperationHeader.TryRead(bytes, out var header);
        hasTimeToLive = header.HasTimeToLive;
        return good && header.Kind == RenewKind ? header.Lease : 0;
    }

    /// <summary>
    /// Whether the operation is an <see cref="AdvanceTime"/> or a <see cref="RestoreState"/>. Only the Paxos protocol itself creates these, so they are
    /// refused when a client sends them. This reads nothing but the kind, because a valid operation can have a malformed <see cref="OperationHeader"/>.
    /// </summary>
    public static bool IsInternal(ReadOnlySpan<byte> bytes)
    {
        var kind = 0;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            if (reader.Field == KindField)
            {
                reader.Read(ref kind);
            }
        }

        return kind is AdvanceTimeKind or RestoreKind;
    }
}

/// <summary>The fields of an operation that the coordinator reads before it applies the operation.</summary>
[WireMessage]
internal readonly partial record struct OperationHeader([Field(1)] int Kind, [Field(3, IsSigned = true)] long Lease, [Field(19)] bool HasTimeToLive);
