namespace Gossip.Coordination;

/// <summary>The limits of the locks and the store. They are enforced when an operation is decoded and applied, so every voter checks them.</summary>
/// <remarks>
/// A store begins small, with the limits of its format 1, and becomes large by an <see cref="EnlargeStore"/>. All voters must apply the same limits,
/// so other numbers need another such step.
/// </remarks>
internal static class CoordinationLimits
{
    /// <summary>The longest key of an entry and the longest name of a lock, in bytes of UTF-8.</summary>
    public const int MaxNameBytes = 512;

    /// <summary>The largest value of a large store, in bytes.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>The largest value of a small store, in bytes.</summary>
    public const int SmallValueBytes = 64 * 1024;

    /// <summary>The maximum size of all entries of a large store, in bytes. <see cref="ShareSizes"/> divides it.</summary>
    public const int LargeStoreBytes = 64 * 1024 * 1024;

    /// <summary>The highest limit for the size of all queues, in bytes. They do not count towards <see cref="LargeStoreBytes"/>.</summary>
    public const int MaxBacklogBytes = 64 * 1024 * 1024;

    /// <summary>The maximum size of all entries of a small store, in bytes. One transaction can be this large in either store.</summary>
    public const int SmallStoreBytes = MaxBytes - LockReserve;

    /// <summary>
    /// The maximum size in bytes of all leases and locks. The entries of a small store count too, because that state must fit in one 4 MiB frame, along with
    /// the stored results of recent changes.
    /// </summary>
    public const int MaxBytes = 3 * 1024 * 1024;

    /// <summary>The part of <see cref="MaxBytes"/> that is reserved for leases and locks, so that they still work when a small store is full.</summary>
    public const int LockReserve = 256 * 1024;

    /// <summary>The maximum number of changes in one transaction. The same limit applies separately to its conditions.</summary>
    public const int MaxEdits = 128;

    /// <summary>The maximum number of permits of one lock, that is, of simultaneous non-shared holders.</summary>
    public const int MaxPermits = 65_536;

    /// <summary>
    /// The fixed number of bytes that an entry, a lock or a request counts towards <see cref="MaxBytes"/>, in addition to its strings and its value. A lease
    /// counts twice as many.
    /// </summary>
    public const int Overhead = 48;

    /// <summary>The highest number or time (in ticks) in an operation, so that no sum of two overflows.</summary>
    public const long MaxNumber = long.MaxValue / 2;

    /// <summary>The default duration of a lease after a renewal.</summary>
    public static readonly TimeSpan DefaultLeaseTime = TimeSpan.FromSeconds(10);

    /// <summary>The shortest and the longest duration of a lease.</summary>
    public static readonly TimeSpan MinLeaseTime = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="MinLeaseTime"/>
    public static readonly TimeSpan MaxLeaseTime = TimeSpan.FromMinutes(5);
}
