using System.Collections.Immutable;
using System.Text;
using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>A read of a part of the locks or the store. A node that holds the state answers it itself, and any other node sends it to a voter.</summary>
/// <param name="Kind">What to read.</param>
/// <param name="Key">The key, the name of the lock, or the prefix of either.</param>
[WireMessage(RefusesUnknown = true)]
internal sealed partial record StoreQuery(
    [Field(1, Max = (long)ReadKind.Summary)] ReadKind Kind, [Field(2, MaxBytes = CoordinationLimits.MaxNameBytes + 1)] string Key = "") : IReadQuery
{
    /// <summary>The size at which a page is complete. Encoding it takes a few milliseconds, so it barely delays voting.</summary>
    public const int PageBytes = 256 * 1024;

    /// <summary>Stands for all text that cannot be sent. It is too long to be a key or the prefix of one.</summary>
    private static readonly string NoKey = new('?', CoordinationLimits.MaxNameBytes + 1);

    /// <summary>The key or the lock with which the page begins.</summary>
    [Field(3, MaxBytes = CoordinationLimits.MaxNameBytes)]
    public string From { get; init; } = "";

    /// <summary>The version after which the changes begin, or the fencing token with which the holders of the lock <see cref="From"/> begin.</summary>
    [Field(4)]
    public long Number { get; init; }

    /// <summary>For changes: the register that the version belongs to, if that is known. Versions of different registers cannot be compared.</summary>
    [Field(5, IsOptional = true)]
    public Guid Register { get; init; }

    /// <summary>For changes: whether further pages list the <see cref="ReadKind.Keys"/>.</summary>
    [Field(6)]
    public bool WantsKeys { get; init; }

    /// <summary>For a further page: the number under which <see cref="Source"/> keeps the state of the first page.</summary>
    [Field(7)]
    public ulong Snapshot { get; init; }

    /// <summary>For entries: the key before which the list ends, unless this is empty.</summary>
    [Field(8, MaxBytes = CoordinationLimits.MaxNameBytes, IsOptional = true)]
    public string Until { get; init; } = "";

    /// <summary>For a further page: the node that answered the first one. It is not sent.</summary>
    public NodeId Source { get; init; }

    /// <summary>For a further page: the state of the first one, if this node holds it. It is not sent.</summary>
    public CoordinationState? State { get; init; }

    /// <summary>
    /// If above 0, the caller needs only this version and what this node has read so far, so the <see cref="NewestRead"/> may answer. It is not sent.
    /// </summary>
    public long NeededVersion { get; init; }

    /// <summary>The lowest key or name of a lock that a list can begin with.</summary>
    private string FirstName => string.CompareOrdinal(From, Key) > 0 ? From : Key;

    /// <summary>Replaces a key that the wire format refuses by one that it accepts. Neither matches any entry.</summary>
    public static string ToSendable(string key)
    {
        if (Encoding.UTF8.GetByteCount(key) > CoordinationLimits.MaxNameBytes)
        {
            return NoKey;
        }

        var isValidText = Ascii.IsValid(key) || !key.EnumerateRunes().Contains(Rune.ReplacementChar);
        return isValidText ? key : NoKey;
    }

    /// <summary>Whether a key has the prefix, and lies before <see cref="Until"/>.</summary>
    public bool Reaches(string key) => key.StartsWith(Key, StringComparison.Ordinal) && (Until.Length == 0 || string.CompareOrdinal(key, Until) < 0);

    public byte[] Encode() => WireEncoding.Encode(this with { Key = ToSendable(Key) }, Write);

    /// <summary>Answers the question, or its first page, from a state of the given register.</summary>
    public StoreQueryResult Answer(CoordinationState state, Guid register)
    {
        var answer = new StoreQueryResult(state.Version, state.Clock, register);
        return Kind switch
        {
            ReadKind.Entry => state.Find(Key) is { } entry ? answer with { Entries = [entry] } : answer,
            ReadKind.Entries or ReadKind.Keys => ListEntries(state, answer),
            ReadKind.Changes => ListChanges(state, answer)
                ?? new StoreQuery(ReadKind.Entries, Key) { Snapshot = Snapshot }.ListEntries(state, answer with { ReplacesChanges = true }),
            ReadKind.Holder => answer with { Holders = [.. HoldersOf(state, Key).Take(1)] },
            ReadKind.Holders => ListHolders(state, answer),
            ReadKind.Summary when CanResume(answer) => answer with { Summary = ChangeSummary.Of(state, Number) },
            _ => answer,
        };
    }

    private static IEnumerable<LockHolder> HoldersOf(CoordinationState state, string name) =>
        state.FindLock(name)?.Holders.Select(holder => (holder.Key, holder.Value, Lease: state.FindLease(holder.Value.Lease)!))
            .Select(holder => new LockHolder(name, holder.Lease.Owner, holder.Lease.Address, holder.Key, holder.Value.IsShared)) ?? [];

    /// <summary>Takes the items of a page, and finds the first item of the next one. Items that belong together stay on one page.</summary>
    private static ImmutableArray<T> TakePage<T>(IEnumerable<T> items, Func<T, int> sizeOf, out T? next, Func<T, T, bool>? belongTogether = null)
        where T : class
    {
        var page = ImmutableArray.CreateBuilder<T>();
        var bytes = 0;
        next = null;
        foreach (var item in items)
        {
            if (bytes >= PageBytes && belongTogether?.Invoke(page[^1], item) != true)
            {
                next = item;
                break;
            }

            page.Add(item);
            bytes += sizeOf(item);
        }

        return page.DrainToImmutable();
    }

    private StoreQueryResult ListEntries(CoordinationState state, StoreQueryResult answer)
    {
        var entries = state.Store.From(FirstName).TakeWhile(entry => Reaches(entry.Key));
        if (Kind == ReadKind.Keys)
        {
            entries = entries.Select(static entry => new StoredEntry(entry.Key, default, default, entry.Version));
        }

        var page = TakePage(entries, StoreEntries.SizeOf, out var next);
        return answer with { Entries = page, Next = next is null ? null : this with { From = next.Key } };
    }

    /// <summary>Whether <see cref="Number"/> is a past version of the state that answers.</summary>
    private bool CanResume(StoreQueryResult answer)
    {
        var isSameRegister = Register == Guid.Empty || Register == answer.Register;
        return isSameRegister && Number != 0 && Number <= answer.Version;
    }

    private IEnumerable<StoredChange>? FindChanges(StoreEntries store) =>
        Register == Guid.Empty ? store.Log.Since(Number, Key, store) : store.Log.SinceAcrossJumps(Number, Key, store);

    /// <summary>Returns null if the changes are not known.</summary>
    private StoreQueryResult? ListChanges(CoordinationState state, StoreQueryResult answer)
    {
        if (!CanResume(answer) || FindChanges(state.Store) is not { } changes)
        {
            return null;
        }

        var page = TakePage(
            changes, static change => ChangeLog.SizeOf(change) + (change.Entry?.Value.Length ?? 0), out var next, static (a, b) => a.Version == b.Version);
        if (next is not null)
        {
            return answer with { Changes = page, Next = this with { Number = page[^1].Version } };
        }

        var keysQuestion = WantsKeys ? new StoreQuery(ReadKind.Keys, Key) { Snapshot = Snapshot } : null;
        return answer with { Changes = page, Next = keysQuestion };
    }

    private StoreQueryResult ListHolders(CoordinationState state, StoreQueryResult answer)
    {
        var holders = state.Locks.Names.From(FirstName).TakeWhile(name => name.StartsWith(Key, StringComparison.Ordinal))
            .SelectMany(name => HoldersOf(state, name)).Where(holder => holder.Name != From || holder.Token >= Number);
        var page = TakePage(holders, static holder => CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(holder.Name + holder.Address), out var next);
        return answer with { Holders = page, Next = next is null ? null : this with { From = next.Name, Number = next.Token } };
    }
}

/// <summary>What a <see cref="StoreQuery"/> asks for. The numeric values are part of the wire format.</summary>
internal enum ReadKind
{
    /// <summary>Only the version.</summary>
    Version = 0,

    /// <summary>The entry with a key.</summary>
    Entry = 1,

    /// <summary>The entries with a prefix.</summary>
    Entries = 2,

    /// <summary>The keys and versions of the entries with a prefix.</summary>
    Keys = 3,

    /// <summary>The changes of the entries with a prefix after a version. If they are not known, the entries themselves.</summary>
    Changes = 4,

    /// <summary>The first holder of a lock.</summary>
    Holder = 5,

    /// <summary>The holders of the locks with a prefix.</summary>
    Holders = 6,

    /// <summary>The <see cref="ChangeSummary"/> after a version, if it is known.</summary>
    Summary = 7,
}
