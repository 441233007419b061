using Gossip.Agreement;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>Encodes and decodes a whole <see cref="CoordinationState"/>. Fields from newer library versions are preserved.</summary>
/// <param name="leaseTime">The lease duration that this node uses; see <see cref="CoordinationState.LocalLeaseTime"/>.</param>
internal sealed class CoordinationFormat(TimeSpan leaseTime) : IRegisterFormat
{
    private const int VersionField = 1;
    private const int ClockField = 2;
    private const int PauseField = 3;
    private const int LongestLeaseField = 4;
    private const int LeaseField = 5;
    private const int LockField = 6;
    private const int EntryField = 7;
    private const int LogStartField = 8;
    private const int ChangeField = 9;
    private const int SizeHintMargin = 1024;

    public IRegisterState Empty { get; } = CoordinationState.Empty with { LocalLeaseTime = leaseTime };

    public static byte[] Encode(CoordinationState state) =>
        WireEncoding.Encode(state, Write, state.Locks.Bytes + state.Store.Bytes + state.Store.Log.Bytes + state.Unknown.Length + SizeHintMargin);

    public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
    {
        var good = TryReadState(bytes, out var read);
        state = good ? read! with { LocalLeaseTime = leaseTime } : Empty;
        return good;
    }

    public static bool TryReadState(ReadOnlySpan<byte> bytes, out CoordinationState? state)
    {
        ulong version = 0, clock = 0, pause = 0, longest = 0, logStart = 0;
        var (builder, unknown, good) = (new CoordinationStateBuilder(), default(UnknownFields), true);
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case VersionField:
                    reader.Read(ref version);
                    break;
                case ClockField:
                    reader.Read(ref clock);
                    break;
                case PauseField:
                    reader.Read(ref pause);
                    break;
                case LongestLeaseField:
                    reader.Read(ref longest);
                    break;
                case LeaseField:
                    good = LockFormat.TryReadLease(reader.Bytes, builder);
                    break;
                case LockField:
                    good = LockFormat.TryReadLock(reader.Bytes, builder);
                    break;
                case EntryField:
                    good = StoreFormat.TryReadEntry(reader.Bytes, out var entry) && builder.Entries.TryAdd(entry.Key, entry);
                    break;
                case LogStartField:
                    reader.Read(ref logStart);
                    break;
                case ChangeField:
                    good = StoreFormat.TryReadChange(reader.Bytes, builder);
                    break;
                default:
                    unknown.Add(reader);
                    break;
            }
        }

        state = null;
        if (!good || reader.Malformed || (version | logStart) > long.MaxValue || (clock | pause | longest) > long.MaxValue / 2
            || builder.BuildLocks(isPaused: pause > 0) is not { } locks)
        {
            return false;
        }

        state = new CoordinationState
        {
            Version = (long)version,
            Clock = TimeSpan.FromTicks((long)clock),
            Pause = TimeSpan.FromTicks((long)pause),
            LongestLease = TimeSpan.FromTicks((long)longest),
            Locks = locks,
            Store = builder.BuildStore((long)logStart),
            Unknown = unknown.Encoded,
        };
        return true;
    }

    private static void Write(ref WireWriter writer, CoordinationState state)
    {
        writer.Number(VersionField, (ulong)state.Version);
        writer.Number(ClockField, (ulong)state.Clock.Ticks);
        writer.Number(PauseField, (ulong)state.Pause.Ticks);
        writer.Number(LongestLeaseField, (ulong)state.LongestLease.Ticks);
        foreach (var (number, lease) in state.Locks.Leases)
        {
            LockFormat.Write(ref writer, LeaseField, number, lease);
        }

        foreach (var (name, lockState) in state.Locks.Locks)
        {
            LockFormat.Write(ref writer, LockField, name, lockState);
        }

        foreach (var entry in state.Store.Entries)
        {
            StoreFormat.Write(ref writer, EntryField, entry);
        }

        writer.Number(LogStartField, (ulong)state.Store.Log.StartVersion);
        foreach (var change in state.Store.Log.All)
        {
            StoreFormat.Write(ref writer, ChangeField, change, isCurrent: change.Entry is { } entry && state.Find(entry.Key)?.Version == entry.Version);
        }

        writer.Raw(state.Unknown.Span);
    }
}
