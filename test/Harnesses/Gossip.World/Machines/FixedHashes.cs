using System.Runtime.CompilerServices;

namespace Gossip.World;

/// <summary>
/// Replaces the random seeds of the runtime's hash codes. They decide the order in which concurrent and immutable dictionaries list their entries, and so the
/// order of a node's packets. The runtime has no setting for them. A new runtime that renames the fields makes the start fail.
/// </summary>
internal static class FixedHashes
{
    /// <summary>Must be the first call of the process, because existing dictionaries would lose their entries.</summary>
    public static void Demand() => (OfValues(default), OfTexts(null)) = (1, 1);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint OfValues(HashCode type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong OfTexts([UnsafeAccessorType("System.Marvin, System.Private.CoreLib")] object? type);
}
