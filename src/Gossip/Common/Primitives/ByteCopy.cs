namespace Gossip.Primitives;

/// <summary>Copies payloads. <c>ToArray</c> first clears its array, which costs as much as the copy of a large one.</summary>
internal static class ByteCopy
{
    public static byte[] Of(ReadOnlySpan<byte> source)
    {
        var copy = GC.AllocateUninitializedArray<byte>(source.Length);
        source.CopyTo(copy);
        return copy;
    }
}
