using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Agreement;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes operations on the locks and the store, and their results.</summary>
/// <remarks>
/// An operation with an unknown field or kind is refused. If a node ignored the field, its result would differ from what the client requested and from what
/// newer voters compute. Old and new voters must always compute the same result, so adding a field must not change the effect of operations that lack it.
/// </remarks>
internal static class OperationFormat
{
    private const int KindField = 1;
    private const int FloorField = 2;
    private const int LeaseField = 3;
    private const int RequestField = 4;
    private const int NameField = 5;
    private const int PermitsField = 6;
    private const int SharedField = 7;
    private const int WaitsField = 8;
    private const int OwnerField = 9;
    private const int TimeField = 10;
    private const int AddressField = 11;
    private const int WatchesField = 12;
    private const int NextField = 13;
    private const int ConditionField = 14;
    private const int EditField = 15;
    private const int ExpiredLeaseField = 16;
    private const int EndsPauseField = 17;
    private const int StateField = 18;
    private const int HasTimeToLiveField = 19;

    private const int OutcomeField = 1;
    private const int VersionField = 2;
    private const int NumberField = 3;
    private const int HeldField = 4;
    private const int TokenField = 1;
    private const int HeldRequestField = 2;

    private const int SizeHint = 128;

    private enum Kind
    {
        None = 0,
        Open = 1,
        Renew = 2,
        Close = 3,
        Watch = 4,
        Request = 5,
        Release = 6,
        Write = 7,
        AdvanceTime = 8,
        Restore = 9,
    }

    public static byte[] Encode(CoordinationResult result) => WireEncoding.Encode(
        result,
        static (ref WireWriter writer, CoordinationResult item) =>
        {
            writer.Number(OutcomeField, (int)item.Outcome);
            writer.Number(VersionField, (ulong)item.Version);
            writer.Number(NumberField, (ulong)item.Number);
            foreach (var grant in item.HeldLocks)
            {
                var mark = writer.Begin(HeldField);
                writer.Number(TokenField, (ulong)grant.Token);
                writer.Number(HeldRequestField, (ulong)grant.Request);
                writer.End(mark);
            }
        },
        SizeHint);

    public static bool TryReadResult(ReadOnlySpan<byte> bytes, out CoordinationResult result)
    {
        var outcome = 0;
        ulong version = 0, number = 0;
        var held = ImmutableArray.CreateBuilder<LockGrant>();
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case OutcomeField:
                    reader.Read(ref outcome);
                    break;
                case VersionField:
                    reader.Read(ref version);
                    break;
                case NumberField:
                    reader.Read(ref number);
                    break;
                case HeldField:
                    held.Add(ReadGrant(reader.Bytes));
                    break;
            }
        }

        result = new CoordinationResult((CoordinationOutcome)outcome, (long)version, (long)number) { HeldLocks = held.ToImmutable() };
        return !reader.Malformed && outcome <= (int)CoordinationOutcome.Unsupported;
    }

    private static LockGrant ReadGrant(ReadOnlySpan<byte> bytes)
    {
        ulong token = 0, request = 0;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case TokenField:
                    reader.Read(ref token);
                    break;
                case HeldRequestField:
                    reader.Read(ref request);
                    break;
            }
        }

        return new LockGrant((long)token, Request: (long)request);
    }

    /// <summary>Reads only the fields that the coordinator (the node that proposes changes) needs before it applies an operation. Copies nothing.</summary>
    /// <param name="bytes">The operation.</param>
    /// <param name="hasTimeToLive">Whether the operation writes an entry with a time to live.</param>
    /// <returns>The number of the lease that the operation renews; 0 if it is not a renewal.</returns>
    public static long ReadHeader(ReadOnlySpan<byte> bytes, out bool hasTimeToLive)
    {
        var kind = 0;
        ulong lease = 0;
        hasTimeToLive = false;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case KindField:
                    reader.Read(ref kind);
                    break;
                case LeaseField:
                    reader.Read(ref lease);
                    break;
                case HasTimeToLiveField:
                    reader.Read(ref hasTimeToLive);
                    break;
            }
        }

        return kind == (int)Kind.Renew && !reader.Malformed ? (long)lease : 0;
    }

    /// <summary>
    /// Whether the operation is an <see cref="AdvanceTime"/> or a <see cref="RestoreState"/>. Only the agreement protocol itself creates these, so they are
    /// refused when a client sends them.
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

        return (Kind)kind is Kind.AdvanceTime or Kind.Restore;
    }

    public static byte[] Encode(CoordinationChange change) => WireEncoding.Encode(change, Write, SizeHint);

    [SuppressMessage("Design", "MA0051", Justification = "One case for each field, and nothing else.")]
    public static bool TryRead(ReadOnlySpan<byte> bytes, out CoordinationChange change)
    {
        change = null!;
        var kind = 0;
        ulong floor = 0, lease = 0, request = 0, time = 0;
        var (name, address, permits) = ("", "", 1);
        bool shared = false, waits = false, watches = false, endsPause = false;
        var owner = default(NodeInstance);
        var next = default(NodeId);
        var conditions = ImmutableArray.CreateBuilder<StoreCondition>();
        var edits = ImmutableArray.CreateBuilder<StoreEdit>();
        var expiredLeases = ImmutableArray.CreateBuilder<long>();
        CoordinationState? state = null;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case KindField:
                    reader.Read(ref kind);
                    break;
                case FloorField:
                    reader.Read(ref floor);
                    break;
                case LeaseField:
                    reader.Read(ref lease);
                    break;
                case RequestField:
                    reader.Read(ref request);
                    break;
                case NameField:
                    good = CoordinationText.TryRead(ref reader, out name);
                    break;
                case PermitsField:
                    reader.Read(ref permits);
                    break;
                case SharedField:
                    reader.Read(ref shared);
                    break;
                case WaitsField:
                    reader.Read(ref waits);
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
                case NextField:
                    reader.Read(ref next);
                    break;
                case ConditionField:
                    good = EditFormat.TryRead(reader.Bytes, out StoreCondition condition) && conditions.Count < CoordinationLimits.MaxEdits;
                    conditions.Add(condition);
                    break;
                case EditField:
                    good = EditFormat.TryRead(reader.Bytes, out StoreEdit edit) && edits.Count < CoordinationLimits.MaxEdits
                        && !edits.Any(other => other.Key == edit.Key);
                    edits.Add(edit);
                    break;
                case ExpiredLeaseField:
                    expiredLeases.Add((long)reader.Number);
                    break;
                case EndsPauseField:
                    reader.Read(ref endsPause);
                    break;
                case HasTimeToLiveField:
                    break; // only ReadHeader needs this field; the edits contain the same information
                case StateField:
                    good = CoordinationFormat.TryReadState(reader.Bytes, out state);
                    break;
                default:
                    return false;
            }
        }

        // Versions start at the floor and rise from there, and lease numbers are versions. The floor's limit is therefore lower than the limit for lease
        // numbers, so that versions have room to rise.
        if (!good || reader.Malformed || (lease | request | time) > long.MaxValue / 2 || floor > long.MaxValue / 4)
        {
            return false;
        }

        var (span, terms) = (TimeSpan.FromTicks((long)time), new LockTerms(permits, shared));
        CoordinationChange? operation = (Kind)kind switch
        {
            Kind.Open when span >= CoordinationLimits.MinLeaseTime && span <= CoordinationLimits.MaxLeaseTime => new OpenLease(owner, span, address, watches),
            Kind.Renew => new RenewLease((long)lease, (long)request),
            Kind.Close => new CloseLease((long)lease),
            Kind.Watch => new SetWatching((long)lease, watches),
            Kind.Request when name.Length > 0 && permits is > 0 and <= CoordinationLimits.MaxPermits =>
                new RequestLock((long)lease, (long)request, name, terms, waits),
            Kind.Release => new ReleaseLock((long)lease, (long)request, next),
            Kind.Write => new WriteStore(conditions.ToImmutable(), edits.ToImmutable()),
            Kind.AdvanceTime => new AdvanceTime(expiredLeases.ToImmutable(), span, endsPause),
            Kind.Restore when state is not null => new RestoreState(state),
            _ => null,
        };
        change = operation is null ? null! : operation with { Floor = (long)floor };
        return operation is not null;
    }

    private static void Write(ref WireWriter writer, CoordinationChange change)
    {
        writer.Number(FloorField, (ulong)change.Floor);
        switch (change)
        {
            case OpenLease open:
                writer.Number(KindField, (int)Kind.Open);
                AgreementFields.Write(ref writer, OwnerField, open.Owner);
                writer.Number(TimeField, (ulong)open.Duration.Ticks);
                writer.Text(AddressField, open.Address);
                writer.Flag(WatchesField, open.Watches);
                break;
            case RenewLease renew:
                writer.Number(KindField, (int)Kind.Renew);
                writer.Number(LeaseField, (ulong)renew.Lease);
                writer.Number(RequestField, (ulong)renew.ListsAfter); // older versions would refuse a new field
                break;
            case CloseLease close:
                writer.Number(KindField, (int)Kind.Close);
                writer.Number(LeaseField, (ulong)close.Lease);
                break;
            case SetWatching watch:
                writer.Number(KindField, (int)Kind.Watch);
                writer.Number(LeaseField, (ulong)watch.Lease);
                writer.Flag(WatchesField, watch.Watches);
                break;
            case RequestLock request:
                Write(ref writer, request);
                break;
            case ReleaseLock release:
                writer.Number(KindField, (int)Kind.Release);
                writer.Number(LeaseField, (ulong)release.Lease);
                writer.Number(RequestField, (ulong)release.Request);
                if (!release.Next.IsNone)
                {
                    writer.Id(NextField, release.Next);
                }

                break;
            case WriteStore write:
                writer.Number(KindField, (int)Kind.Write);
                writer.Flag(HasTimeToLiveField, write.Edits.Any(static edit => edit is SetEntry { TimeToLive.Ticks: > 0 }));
                EditFormat.Write(ref writer, ConditionField, write.Conditions);
                EditFormat.Write(ref writer, EditField, write.Edits);
                break;
            case AdvanceTime advance:
                Write(ref writer, advance);
                break;
            case RestoreState restore:
                writer.Number(KindField, (int)Kind.Restore);
                writer.Bytes(StateField, CoordinationFormat.Encode(restore.State));
                break;
        }
    }

    private static void Write(ref WireWriter writer, RequestLock request)
    {
        writer.Number(KindField, (int)Kind.Request);
        writer.Number(LeaseField, (ulong)request.Lease);
        writer.Number(RequestField, (ulong)request.Request);
        writer.Text(NameField, request.Name);
        writer.Number(PermitsField, request.Terms.Permits);
        writer.Flag(SharedField, request.Terms.IsShared);
        writer.Flag(WaitsField, request.Waits);
    }

    private static void Write(ref WireWriter writer, AdvanceTime advance)
    {
        writer.Number(KindField, (int)Kind.AdvanceTime);
        writer.Number(TimeField, (ulong)advance.Clock.Ticks);
        writer.Flag(EndsPauseField, advance.EndsPause);
        foreach (var lease in advance.ExpiredLeases)
        {
            writer.Number(ExpiredLeaseField, (ulong)lease);
        }
    }
}
