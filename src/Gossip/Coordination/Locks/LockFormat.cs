using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes leases and locks.</summary>
internal static class LockFormat
{
    private const int LeaseNumberField = 1;
    private const int OwnerField = 2;
    private const int TimeField = 3;
    private const int AddressField = 4;
    private const int WatchesField = 5;

    private const int NameField = 1;
    private const int PermitsField = 2;
    private const int HolderField = 3;
    private const int WaitingField = 4;

    private const int LeaseField = 1;
    private const int RequestField = 2;
    private const int SharedField = 3;
    private const int KeyField = 4;

    public static void Write(ref WireWriter writer, int field, long number, NodeLease lease)
    {
        var mark = writer.Begin(field);
        writer.Number(LeaseNumberField, (ulong)number);
        AgreementFields.Write(ref writer, OwnerField, lease.Owner);
        writer.Number(TimeField, (ulong)lease.Duration.Ticks);
        writer.Text(AddressField, lease.Address);
        writer.Flag(WatchesField, lease.Watches);
        writer.Raw(lease.Unknown.Span);
        writer.End(mark);
    }

    public static bool TryReadLease(ReadOnlySpan<byte> bytes, CoordinationStateBuilder builder)
    {
        ulong number = 0, time = 0;
        var owner = default(NodeInstance);
        var (address, watches, good) = ("", false, true);
        var unknown = default(UnknownFields);
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case LeaseNumberField:
                    reader.Read(ref number);
                    break;
                case OwnerField:
                    good = AgreementFields.TryReadInstance(reader.Bytes, out owner);
                    break;
                case TimeField:
                    reader.Read(ref time);
                    break;
                case AddressField:
                    good = CoordinationText.TryRead(ref reader, out address);
                    break;
                case WatchesField:
                    reader.Read(ref watches);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        return good && !reader.Malformed && (number | time) <= long.MaxValue
            && builder.Leases.TryAdd((long)number, new NodeLease(owner, TimeSpan.FromTicks((long)time), address)
            {
                Watches = watches,
                Unknown = unknown.Encoded,
            });
    }

    public static void Write(ref WireWriter writer, int field, string name, LockState state)
    {
        var mark = writer.Begin(field);
        writer.Text(NameField, name);
        writer.Number(PermitsField, state.Permits);
        foreach (var (token, request) in state.Holders)
        {
            Write(ref writer, HolderField, token, request);
        }

        foreach (var (position, request) in state.Waiting)
        {
            Write(ref writer, WaitingField, position, request);
        }

        writer.Raw(state.Unknown.Span);
        writer.End(mark);
    }

    public static bool TryReadLock(ReadOnlySpan<byte> bytes, CoordinationStateBuilder builder)
    {
        var (name, permits, good) = ("", 0, true);
        Dictionary<long, LockRequest> holders = [], waiting = [];
        var unknown = default(UnknownFields);
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case NameField:
                    good = CoordinationText.TryRead(ref reader, out name);
                    break;
                case PermitsField:
                    reader.Read(ref permits);
                    break;
                case HolderField:
                    good = TryReadRequest(reader.Bytes, holders);
                    break;
                case WaitingField:
                    good = TryReadRequest(reader.Bytes, waiting);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        return good && !reader.Malformed && holders.Count + waiting.Count > 0 && builder.LocksByName.TryAdd(name, new LockState(permits)
        {
            Holders = ImmutableSortedDictionary.CreateRange(holders),
            Waiting = ImmutableSortedDictionary.CreateRange(waiting),
            Unknown = unknown.Encoded,
        });
    }

    private static void Write(ref WireWriter writer, int field, long key, LockRequest request)
    {
        var mark = writer.Begin(field);
        writer.Number(LeaseField, (ulong)request.Lease);
        writer.Number(RequestField, (ulong)request.Number);
        writer.Flag(SharedField, request.IsShared);
        writer.Number(KeyField, (ulong)key);
        writer.Raw(request.Unknown.Span);
        writer.End(mark);
    }

    private static bool TryReadRequest(ReadOnlySpan<byte> bytes, Dictionary<long, LockRequest> requests)
    {
        ulong lease = 0, number = 0, key = 0;
        var isShared = false;
        var unknown = default(UnknownFields);
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case LeaseField:
                    reader.Read(ref lease);
                    break;
                case RequestField:
                    reader.Read(ref number);
                    break;
                case SharedField:
                    reader.Read(ref isShared);
                    break;
                case KeyField:
                    reader.Read(ref key);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        return !reader.Malformed && (lease | number | key) <= long.MaxValue
            && requests.TryAdd((long)key, new LockRequest((long)lease, (long)number, isShared) { Unknown = unknown.Encoded });
    }
}
