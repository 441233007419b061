using System.Collections.Immutable;
using System.Text;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The entries (tags, metadata and the library's own values) of one generation of a node. The node itself is the owner, and every other node holds a replica.
/// </summary>
/// <remarks>
/// Replication follows Scuttlebutt (van Renesse et al. 2008), as implemented by the chitchat library. The wire format calls the entries entries. Only the owner
/// writes, and it gives each change a higher timestamp (stamp). One number, <see cref="Version"/>, therefore describes a replica: it has all entries up to that
/// stamp. Of two entries with the same key, the one with the higher stamp wins. A deletion is also an entry, called a tombstone. When the owner removes old
/// tombstones, it raises <see cref="Floor"/>. Replicas normally receive deltas, which hold the entries in a range of stamps. A replica that has not seen all
/// deletions up to the floor needs a snapshot of all entries instead. Such a replica drops every entry that the snapshot does not contain. The class is not
/// thread-safe, but the objects that <see cref="Tags"/> and <see cref="User"/> return are.
/// </remarks>
internal sealed class MetadataSet(MetadataLimits limits)
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>The number of entries up to which comparing all pairs is faster than a dictionary.</summary>
    private const int MaxEntriesForLinearScan = 16;

    private MetadataEntry[] _entries = []; // ordered by stamp; replaced as a whole, so a refused change has no effect
    private ulong _highestVersion; // the highest Version so far; a received entry at or below this stamp is either already in the set or outdated
    private ImmutableSortedSet<string> _tags = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    private MetadataMap _user = MetadataMap.Empty;
    private MetadataMap _system = MetadataMap.Empty;
    private MetadataEntry[] _mapped = []; // the entries that the three fields above show

    /// <summary>The stamp up to which all entries are present. For the owner: the stamp of the last change.</summary>
    public ulong Version { get; private set; }

    /// <summary>
    /// The stamp up to which tombstones were removed. It exceeds <see cref="Version"/> while a snapshot is arriving (see <see cref="MetadataPosition"/>).
    /// </summary>
    public ulong Floor { get; private set; }

    public MetadataPosition Position => new(Version, Floor);

    /// <summary>The number of entries, including tombstones.</summary>
    public int Count => _entries.Length;

    /// <summary>The total encoded size of the entries, in bytes.</summary>
    public int SizeInBytes { get; private set; }

    /// <summary>The tags in ordinal order. Returns the same object until a tag changes.</summary>
    public ImmutableSortedSet<string> Tags => EnsureMaps()._tags;

    /// <summary>The user's keys and values. Returns the same object until they change.</summary>
    public MetadataMap User => EnsureMaps()._user;

    /// <summary>The library's own values. Returns the same object until they change.</summary>
    public MetadataMap System => EnsureMaps()._system;

    public bool TryGet(MetadataKind kind, string key, out MetadataValue value)
    {
        var found = Find(kind, key)?.Value;
        value = found.GetValueOrDefault();
        return found.HasValue;
    }

    /// <summary>Owner: sets a value. Does nothing if the key already has that value.</summary>
    /// <returns>Whether there was a change.</returns>
    /// <exception cref="ArgumentException">
    /// The key is empty or not valid text, the value has no known kind, or the stamp is not above <see cref="Version"/>.
    /// </exception>
    /// <exception cref="MetadataLimitException">The change would exceed the limits.</exception>
    public bool Set(MetadataKind kind, string key, MetadataValue value, ulong stamp)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        limits.CheckKey(key, StrictUtf8.GetByteCount(key));
        if (value.Kind == MetadataValueKind.Unknown)
        {
            throw new ArgumentException("The value is empty. Assign a string, number, Boolean, time or bytes.", nameof(value));
        }

        var old = Find(kind, key);
        if (old?.Value == value)
        {
            return false;
        }

        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(stamp, Version);
        var entries = With(MetadataEntry.Create(kind, key, value, stamp), old);
        limits.Check(entries);
        CommitOwn(entries, stamp);
        return true;
    }

    /// <summary>Owner: deletes a value. Does nothing if the key does not exist.</summary>
    /// <returns>Whether there was a change.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The stamp is not above <see cref="Version"/>.</exception>
    public bool Remove(MetadataKind kind, string key, ulong stamp)
    {
        if (Find(kind, key) is not { IsTombstone: false } old)
        {
            return false;
        }

        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(stamp, Version);
        CommitOwn(With(MetadataEntry.Create(kind, key, value: null, stamp), old), stamp);
        return true;
    }

    /// <summary>Owner: saves the current state, so that several changes can be undone together.</summary>
    public Savepoint CreateSavepoint() => new(_entries, Version, Floor);

    /// <summary>Owner: undoes all changes since the savepoint.</summary>
    public void Restore(Savepoint savepoint) => Commit(savepoint.Entries, savepoint.Version, savepoint.Floor);

    /// <summary>Gets the changes that would create the same content in an empty set.</summary>
    public IEnumerable<MetadataEdit> ToChanges() =>
        _entries.Where(entry => !entry.IsTombstone).Select(entry => new MetadataEdit(entry.Kind, entry.Key, entry.Value));

    /// <summary>
    /// Owner: removes the tombstones with stamps below <paramref name="olderThan"/>, and raises <see cref="Floor"/> to the highest removed stamp.
    /// </summary>
    public void CollectTombstones(ulong olderThan)
    {
        ulong last = 0; // entries are in the order of stamps
        foreach (var entry in _entries)
        {
            if (entry.IsTombstone && entry.Stamp < olderThan && entry.Stamp <= Version)
            {
                last = entry.Stamp;
            }
        }

        RaiseFloor(last);
    }

    /// <summary>
    /// Removes the tombstones up to the given floor. A replica may adopt a higher floor from any node, because that floor proves that the owner has removed
    /// those tombstones. Does nothing if <see cref="Version"/> is below the given floor.
    /// </summary>
    public void RaiseFloor(ulong floor)
    {
        if (floor > Floor && floor <= Version)
        {
            RemoveTombstonesUpTo(floor);
        }
    }

    /// <summary>
    /// Writes a delta, the body of a <see cref="MessageKind.Facts"/> message. The delta holds the entries that a reader at <paramref name="since"/> lacks, in
    /// stamp order, as many as fit in the buffer. While the result is <see cref="DeltaWritten.Partial"/>, call the method again with the same variable.
    /// </summary>
    /// <param name="writer">The writer. It must not have overflowed.</param>
    /// <param name="owner">The owner of the entries.</param>
    /// <param name="since">The reader's position. On return, the position that the reader will have after it applies the delta.</param>
    public DeltaWritten WriteDelta(ref WireWriter writer, NodeInstance owner, ref MetadataPosition since)
    {
        // A reader below the floor may have missed deletions whose tombstones are gone, so it gets a snapshot from the start. The exception is a reader
        // with the same floor. It is already receiving that snapshot, and continues from its version.
        var continues = since.Version >= Floor || since.Floor == Floor;
        var after = continues ? since.Version : 0;
        var freeBytes = writer.Remaining - MetadataDelta.SizeOfHeader(owner);
        if (freeBytes < 0)
        {
            return DeltaWritten.Nothing;
        }

        var first = CountUpTo(after);
        var end = CountUpTo(Version); // above its version, a replica has only some of the entries
        var next = first;
        for (; next < end && _entries[next].Size <= freeBytes; next++)
        {
            freeBytes -= _entries[next].Size;
        }

        var complete = next >= end;
        var advert = complete ? continues && after >= Version : next == first;
        if (advert)
        {
            after = Version; // send only the version (an advert): a reader that is behind detects a gap, and any other reader ignores it
        }

        var upto = complete || advert ? Version : _entries[next - 1].Stamp;
        MetadataDelta.WriteHeader(ref writer, owner, after, upto, Floor);
        if (advert)
        {
            return DeltaWritten.Advert;
        }

        foreach (var entry in _entries.AsSpan(first..next))
        {
            MetadataDelta.WriteEntry(ref writer, entry);
        }

        since = new MetadataPosition(upto, Math.Max(since.Floor, Floor));
        return complete ? DeltaWritten.Complete : DeltaWritten.Partial;
    }

    /// <summary>Replica: whether a delta's header alone shows that the delta contains nothing new.</summary>
    public bool IsKnown(scoped in MetadataDelta delta) => delta.Upto <= Version && delta.Floor <= Math.Max(Version, Floor);

    /// <summary>
    /// Replica: applies a delta. Any node may have written the delta, but it must be for the same generation of the owner as this replica. Deltas may be lost,
    /// repeated and reordered.
    /// </summary>
    public DeltaOutcome Apply(scoped in MetadataDelta delta, SharedEntries? pool = null)
    {
        var known = Math.Max(Version, Floor);
        if (IsKnown(delta))
        {
            RaiseFloor(delta.Floor);
            return DeltaOutcome.Ignored;
        }

        if (!limits.AllowsDelta(delta))
        {
            return DeltaOutcome.Refused;
        }

        // While a snapshot is arriving in parts, only a delta with exactly the same floor can continue it. A delta with a lower floor may contain entries
        // that have since been deleted. A delta with a higher floor omits deletions that the earlier parts do not reflect.
        var restarts = delta.After == 0 && delta.Floor > known;
        var isReceivingSnapshot = Version < Floor;
        var isFloorCompatible = isReceivingSnapshot ? delta.Floor == Floor : delta.Floor <= Version;
        var continues = delta.After <= Version && isFloorCompatible;
        if (!restarts && !continues)
        {
            // There is a gap before this delta. Merge its entries, but keep the position. Skip entries below the floor: they may have been deleted, and only a
            // delta that closes the gap can show that.
            return delta.Count == 0 || Merge(delta.ToEntries(pool), Math.Max(_highestVersion, Floor), Unconfirmed.None, Position)
                ? DeltaOutcome.Gap
                : DeltaOutcome.Refused;
        }

        // Only a snapshot removes the entries that it omits. If any other delta omits an entry, a newer entry for that key is still to come. Removing the old
        // entry early would make the key vanish for a moment.
        var unconfirmed = Unconfirmed.None;
        if (restarts)
        {
            unconfirmed = new Unconfirmed(0, delta.Upto);
        }
        else if (isReceivingSnapshot)
        {
            unconfirmed = new Unconfirmed(Version, delta.Upto);
        }

        var position = new MetadataPosition(delta.Upto, Math.Max(Floor, delta.Floor));
        return Merge(delta.ToEntries(pool), _highestVersion, unconfirmed, position) ? DeltaOutcome.Applied : DeltaOutcome.Refused;
    }

    /// <summary>
    /// Removes the tombstones up to a floor. This is a separate method so that <see cref="RaiseFloor"/> does not allocate the closure on every call.
    /// </summary>
    private void RemoveTombstonesUpTo(ulong floor) => Commit(Array.FindAll(_entries, entry => !entry.IsTombstone || entry.Stamp > floor), Version, floor);

    private MetadataEntry[] With(MetadataEntry entry, MetadataEntry? replaced) => [.. _entries.Where(other => other != replaced), entry];

    /// <summary>Owner: forgets the oldest tombstones if there are too many. Readers that missed those deletions get a snapshot.</summary>
    private void CommitOwn(MetadataEntry[] entries, ulong version)
    {
        Commit(entries, version, Floor);
        var count = Count;
        var size = SizeInBytes;
        var last = 0UL;
        foreach (var entry in entries)
        {
            if (limits.AllowsOwner(count, size))
            {
                break;
            }

            if (entry.IsTombstone)
            {
                count--;
                size -= entry.Size;
                last = entry.Stamp;
            }
        }

        RaiseFloor(last);
    }

    private void Commit(MetadataEntry[] entries, ulong version, ulong floor)
    {
        Version = version;
        Floor = floor;
        _highestVersion = Math.Max(_highestVersion, version);
        if (entries.AsSpan().SequenceEqual(_entries))
        {
            return;
        }

        _entries = entries;
        SizeInBytes = SizeOf(entries);
    }

    /// <summary>Computes the tags and maps that readers see. Unchanged ones stay the same object, so watchers detect changes by reference.</summary>
    private MetadataSet EnsureMaps()
    {
        if (_mapped != _entries)
        {
            var change = EntryChange.Between(_mapped, _entries);
            _tags = change.ApplyTo(_tags);
            _user = change.ApplyTo(_user, MetadataKind.User);
            _system = change.ApplyTo(_system, MetadataKind.System);
            _mapped = _entries;
        }

        return this;
    }

    private static int SizeOf(MetadataEntry[] entries)
    {
        var size = 0;
        foreach (var entry in entries)
        {
            size += entry.Size;
        }

        return size;
    }

    private MetadataEntry? Find(MetadataKind kind, string key) => Array.Find(_entries, entry => entry.HasKey(kind, key));

    // The number of entries with stamps up to the given one.
    private int CountUpTo(ulong stamp)
    {
        int low = 0, high = _entries.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_entries[middle].Stamp <= stamp)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private bool Merge(MetadataEntry[] update, ulong staleUpTo, Unconfirmed unconfirmed, MetadataPosition position)
    {
        if (CanStoreWithoutMerge(update, staleUpTo, Math.Min(position.Floor, position.Version)))
        {
            if (!limits.AllowsReplica(update.Length, SizeOf(update)))
            {
                return false;
            }

            Commit(update, position.Version, position.Floor);
            return true;
        }

        var newest = _entries.ToDictionary(entry => (entry.Kind, entry.Key));
        foreach (var entry in update)
        {
            var stamp = newest.TryGetValue((entry.Kind, entry.Key), out var other) ? other.Stamp : 0;
            var confirms = entry.Stamp == stamp;
            if (confirms || (entry.Stamp > staleUpTo && entry.Stamp > stamp))
            {
                newest[(entry.Kind, entry.Key)] = entry;
            }
        }

        // Entries that the snapshot did not confirm are outdated. They are dropped after the merge, not before it, so that the merge cannot replace them with
        // even older entries.
        foreach (var entry in _entries)
        {
            if (unconfirmed.Contains(entry.Stamp) && newest[(entry.Kind, entry.Key)] == entry)
            {
                newest.Remove((entry.Kind, entry.Key));
            }
        }

        // Keep the tombstones above the version, even those below the floor. Without them, an older entry that arrives late could bring a deleted key back.
        var collectedUpTo = Math.Min(position.Floor, position.Version);
        MetadataEntry[] merged = [.. newest.Values.Where(entry => !entry.IsTombstone || entry.Stamp > collectedUpTo).OrderBy(entry => entry.Stamp)];
        if (!limits.AllowsReplica(merged.Length, SizeOf(merged)))
        {
            return false;
        }

        Commit(merged, position.Version, position.Floor);
        return true;
    }

    /// <summary>
    /// Whether the update can be stored as it is, without a merge. The set must be empty, and the update must have only a few entries, all new and with
    /// distinct keys. This is typical for a newly discovered member, and is the most frequent case in a large cluster.
    /// </summary>
    private bool CanStoreWithoutMerge(MetadataEntry[] update, ulong staleUpTo, ulong collectedUpTo)
    {
        if (_entries.Length > 0 || update.Length > MaxEntriesForLinearScan)
        {
            return false;
        }

        for (var i = 0; i < update.Length; i++)
        {
            if (update[i].Stamp <= staleUpTo || (update[i].IsTombstone && update[i].Stamp <= collectedUpTo))
            {
                return false;
            }

            for (var j = 0; j < i; j++)
            {
                if (update[j].HasKey(update[i].Kind, update[i].Key))
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>A saved state of the set.</summary>
    internal readonly record struct Savepoint(MetadataEntry[] Entries, ulong Version, ulong Floor);

    // The range of stamps whose entries are dropped unless the snapshot contains them.
    private readonly record struct Unconfirmed(ulong After, ulong Upto)
    {
        public static Unconfirmed None => default;

        public bool Contains(ulong stamp) => stamp > After && stamp <= Upto;
    }
}
