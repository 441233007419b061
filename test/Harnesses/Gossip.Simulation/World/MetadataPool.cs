using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>
/// Lets the engines of a simulation share equal facts (tags and metadata). Each engine keeps every member's facts, so without sharing, a thousand nodes would
/// hold a million sets of facts instead of a thousand.
/// </summary>
internal sealed class MetadataPool
{
    private const int MaxDeltas = 64 * 1024;

    private readonly Dictionary<byte[], MetadataEntry[]> _byBody = new(new BodyComparer());

    /// <summary>Gets the facts of a delta with the given body. The array is shared, and must not be modified.</summary>
    public MetadataEntry[] Get(ReadOnlySpan<byte> body, in MetadataDelta delta)
    {
        var bodies = _byBody.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (!bodies.TryGetValue(body, out var facts))
        {
            if (_byBody.Count == MaxDeltas)
            {
                _byBody.Clear();
            }

            facts = delta.ReadEntries();
            bodies[body] = facts;
        }

        return facts;
    }

    private sealed class BodyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public byte[] Create(ReadOnlySpan<byte> body) => body.ToArray();

        public bool Equals(byte[]? body, byte[]? other) => body.AsSpan().SequenceEqual(other);

        public bool Equals(ReadOnlySpan<byte> body, byte[] other) => body.SequenceEqual(other);

        public int GetHashCode(byte[] body) => GetHashCode(body.AsSpan());

        public int GetHashCode(ReadOnlySpan<byte> body)
        {
            var hash = default(HashCode);
            hash.AddBytes(body);
            return hash.ToHashCode();
        }
    }
}
