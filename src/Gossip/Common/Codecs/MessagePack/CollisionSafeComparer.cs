namespace Gossip.Codecs;

/// <summary>
/// Compares keys for which an attacker can find many values with the same hash code. Each colliding key slows down later lookups, so the comparer throws
/// after too many collisions.
/// </summary>
internal sealed class CollisionSafeComparer<T> : IEqualityComparer<T>
{
    private const int MaxCollisions = 1000; // keys with random hash codes never collide this often
    private int _collisions;

    /// <summary>Creates a comparer for one collection. Strings need no guard, because .NET randomizes their hash codes.</summary>
    public static IEqualityComparer<T> Create() => typeof(T) == typeof(string) ? EqualityComparer<T>.Default : new CollisionSafeComparer<T>();

    public bool Equals(T? x, T? y)
    {
        if (EqualityComparer<T>.Default.Equals(x, y))
        {
            return true;
        }

        return ++_collisions <= MaxCollisions
            ? false
            : throw new PayloadException(
                $"Too many keys of type {typeof(T)} have the same hash code. An attacker may have chosen them to slow down this node.");
    }

    public int GetHashCode(T key)
    {
        _collisions = Math.Max(0, _collisions - 1); // decays the count, so that occasional collisions do not add up over many lookups

        // HashCode mixes in a random seed, so that an attacker cannot aim keys at one bucket. The default hash code of a 64-bit number is the XOR of its
        // halves, which also collides for harmless keys, such as two packed coordinates.
        return key switch
        {
            long number => HashCode.Combine((int)number, (int)(number >> 32)),
            ulong number => HashCode.Combine((int)number, (int)(number >> 32)),
            _ => HashCode.Combine(key),
        };
    }
}
