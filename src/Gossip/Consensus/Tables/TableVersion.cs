using Gossip.Tables;
using Gossip.Wire;

namespace Gossip;

/// <summary>
/// A version of the table. The changes of a table are totally ordered. A write passes the version that its caller read, and fails if the table has a later
/// version.
/// </summary>
public readonly record struct TableVersion
{
    /// <summary>Creates a version from its stored parts, for APIs that carry only a number and an etag.</summary>
    /// <param name="number">The number, at least 0.</param>
    /// <param name="etag">The etag. Any text is accepted, but an etag that this library did not create never matches, so a write with it returns false.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="number"/> is negative.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="etag"/> is null.</exception>
    public TableVersion(int number, string etag)
        : this(number, TableEtag.Parse(etag)) => ArgumentOutOfRangeException.ThrowIfNegative(number);

    internal TableVersion(int number, long stamp)
    {
        Number = number;
        Stamp = stamp;
    }

    /// <summary>
    /// The number of the version. It is 0 before the first commit, rises by one with each commit, and never falls. It can jump only at the first commit (see
    /// <see cref="TableOptions.VersionFloor"/>), and when a successor replaces a lost table (see <see cref="TableRecovery"/>).
    /// </summary>
    [Field(2)]
    public int Number { get; }

    /// <summary>Opaque text that differs for each commit. Never null.</summary>
    public string Etag => TableEtag.Format(Stamp);

    /// <summary>
    /// The counter behind the etag. It counts the commits since the cluster's first table was created, and jumps when a successor replaces a lost table.
    /// </summary>
    [Field(3)]
    internal long Stamp { get; }
}
