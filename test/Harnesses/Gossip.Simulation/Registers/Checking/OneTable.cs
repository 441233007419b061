using System.Collections.Immutable;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>
/// Maps the versions of a table and its successors to those of a single table. If nothing was lost, each successor skips the same number of versions.
/// So one check covers the whole chain, and finds a successor that began with older data.
/// </summary>
internal static class OneTable
{
    public static long Of(long stamp) => stamp % TableState.SuccessorJump;

    public static TableVersion Of(TableVersion version) => new((int)(version.Number - version.Stamp + Of(version.Stamp)), Of(version.Stamp));

    public static TableState Of(TableState table) => table.Version.Stamp < TableState.SuccessorJump ? table : new TableState
    {
        Version = Of(table.Version),
        Rows = table.Rows.ToImmutableSortedDictionary(row => row.Key, row => row.Value with { Stamp = Of(row.Value.Stamp) }, StringComparer.Ordinal),
        SizeInBytes = table.SizeInBytes,
    };
}
