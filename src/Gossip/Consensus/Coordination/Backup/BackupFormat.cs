using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// The layout of a backup, which docs/internals/disk.md describes: the signature, a frame with the header, frames with entries, and a frame with
/// the checksum. The frames are those of the disk.
/// </summary>
internal static class BackupFormat
{
    /// <summary>The number of the format. Readers skip unknown fields, so a field that must not be skipped needs a new number.</summary>
    public const int Number = 1;

    /// <summary>The size at which a block is full. An import writes each block in one transaction, and a larger entry has a block of its own.</summary>
    public const int BlockBytes = 256 * 1024;

    /// <summary>The largest payload of a frame: twice the largest value. It bounds the memory of a reader.</summary>
    public const int MaxFrameBytes = 2 * 1024 * 1024;

    /// <summary>The largest size of all entries, with the events of streams.</summary>
    public const int MaxSize = CoordinationLimits.LargeStoreBytes + CoordinationLimits.MaxBacklogBytes;

    /// <summary>The largest backup: twice the largest store. It bounds the temporary copy of a stream that never ends.</summary>
    public const int MaxFileBytes = 2 * MaxSize;

    public static ReadOnlySpan<byte> Signature => "GOSSIPBK"u8;
}

/// <summary>The first frame of a backup.</summary>
/// <param name="Format">The <see cref="BackupFormat.Number"/>.</param>
/// <param name="Version">The version of the store in the snapshot. No version or fencing token of that moment is higher.</param>
/// <param name="UnixMilliseconds">The time of the snapshot, by the clock of the node that exported it.</param>
/// <param name="Prefix">The prefix of the exported keys.</param>
[WireMessage]
internal readonly partial record struct BackupHeader(
    [Field(1)] int Format,
    [Field(2)] long Version,
    [Field(3)] long UnixMilliseconds,
    [Field(4, MaxBytes = CoordinationLimits.MaxNameBytes, IsOptional = true)] string Prefix)
{
    private bool IsWellFormed() => UnixMilliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
}

/// <summary>A frame after the header.</summary>
/// <param name="Entries">The entries. Their keys rise through the whole backup, in ordinal order.</param>
/// <param name="Checksum">Only in the last frame, which has no entries: the SHA-256 of all bytes before that frame.</param>
[WireMessage]
internal readonly partial record struct BackupBlock(
    [Field(1, MaxCount = CoordinationLimits.MaxEdits)] ImmutableArray<BackupEntry> Entries,
    [Field(2, MaxBytes = SHA256.HashSizeInBytes, IsOptional = true)] ReadOnlyMemory<byte> Checksum = default)
{
    private bool IsWellFormed() => Entries.IsEmpty != Checksum.IsEmpty;
}

/// <summary>An entry in a backup. It has no version, because the import gives it a new one.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The encoding of the value.</param>
/// <param name="Value">The value.</param>
/// <param name="TimeToLive">The time that the entry had left at the snapshot; zero if it does not expire.</param>
/// <param name="NewerFields">The <see cref="StoredEntry.Unknown"/> fields, for a library version that understands them.</param>
[WireMessage]
internal sealed partial record BackupEntry(
    [Field(1, MaxBytes = CoordinationLimits.MaxNameBytes, IsRequired = true)] string Key,
    [Field(2)] PayloadKind Kind,
    [Field(3)] ReadOnlyMemory<byte> Value,
    [Field(4)] TimeSpan TimeToLive = default,
    [Field(5, IsOptional = true)] ReadOnlyMemory<byte> NewerFields = default)
{
    /// <summary>The size in bytes, as the store counts it.</summary>
    public int Size => StoreEntries.SizeOf(ToStored());

    /// <summary>Gets the entry as a new store would hold it, whose clock is at zero.</summary>
    public StoredEntry ToStored() => new(Key, Kind, Value, Version: 0) { Expires = TimeToLive, Unknown = NewerFields };

    private bool IsWellFormed() => TimeToLive <= GossipStore.MaxTimeToLive && !Key.Contains('\uFFFD', StringComparison.Ordinal);
}
