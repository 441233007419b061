using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>Copies the fields of an object, so that code of the application can run on the copy instead.</summary>
internal static class ShallowCopy
{
    [SuppressMessage("Usage", "CA1816", Justification = "The copy owns nothing, so its finalizer would release the handles of the original.")]
    public static object Of(object value)
    {
        var copy = Clone(value);
        GC.SuppressFinalize(copy);
        return copy;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    private static extern object Clone(object value);
}
