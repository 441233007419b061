using MessagePack;

namespace Gossip.Codecs;

/// <summary>
/// Extends <see cref="MessagePackSecurity.UntrustedData"/> to keys of all types. MessagePack-CSharp has collision-resistant comparers for only some key types,
/// and throws for all others.
/// </summary>
internal sealed class PayloadSecurity : MessagePackSecurity
{
    private PayloadSecurity(MessagePackSecurity copyFrom)
        : base(copyFrom)
    {
    }

    public static MessagePackSecurity Default { get; } = new PayloadSecurity(UntrustedData);

    protected override MessagePackSecurity Clone() => new PayloadSecurity(this);

    protected override IEqualityComparer<T> GetHashCollisionResistantEqualityComparer<T>()
    {
        if (typeof(T) == typeof(string))
        {
            return EqualityComparer<T>.Default; // .NET randomizes the hash codes of strings
        }

        if (typeof(T) == typeof(object))
        {
            return (IEqualityComparer<T>)(object)ObjectKeyComparer.Default;
        }

        return BuiltInComparer<T>.Comparer ?? new CollisionSafeComparer<T>();
    }

    private static class BuiltInComparer<T>
    {
        public static readonly IEqualityComparer<T>? Comparer = Find();

        private static IEqualityComparer<T>? Find()
        {
            try
            {
                return UntrustedData.GetEqualityComparer<T>();
            }
            catch (TypeAccessException)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Compares keys that are declared as objects. MessagePack-CSharp's comparer does not work with native AOT, because it inspects each key by reflection.
    /// </summary>
    private sealed class ObjectKeyComparer : IEqualityComparer<object>
    {
        public static readonly ObjectKeyComparer Default = new();

        public new bool Equals(object? x, object? y) => object.Equals(x, y);

        public int GetHashCode(object key) => key switch
        {
            long number => BuiltInComparer<long>.Comparer!.GetHashCode(number),
            ulong number => BuiltInComparer<ulong>.Comparer!.GetHashCode(number),
            double number => BuiltInComparer<double>.Comparer!.GetHashCode(number),
            DateTime time => BuiltInComparer<DateTime>.Comparer!.GetHashCode(time),
            _ => HashCode.Combine(key), // strings, and types whose hash code captures the whole value
        };
    }
}
