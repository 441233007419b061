using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>Finds slots by node identity.</summary>
/// <remarks>
/// Most received statements are about known members, so in a large cluster the cache misses of this search matter. An entry therefore has only eight
/// bytes, and a member is read only when its hash matches.
/// </remarks>
/// <param name="seed">Makes the hashes differ between nodes, so that an attacker cannot choose identities that collide.</param>
internal sealed class MemberIndex(ulong seed)
{
    private const int InitialPlaces = 16;

    private Place[] _places = new Place[InitialPlaces];

    public int Count { get; private set; }

    /// <summary>Hashes an identity. The low bits choose its place.</summary>
    public uint Hash(NodeId id) => (uint)SeededRandom.Mix(SeededRandom.Mix(id.LowBits ^ seed) ^ id.HighBits);

    /// <summary>Gets the next slot that may belong to a hash. Start with 0 for <paramref name="probe"/>, and repeat until the result is negative.</summary>
    public int Next(uint hash, ref uint probe)
    {
        var mask = (uint)_places.Length - 1;
        while (true)
        {
            var place = _places[(hash + probe++) & mask];
            if (place.SlotPlusOne == 0)
            {
                return -1;
            }

            if (place.Hash == hash)
            {
                return place.SlotPlusOne - 1;
            }
        }
    }

    public void Add(uint hash, int slot)
    {
        // At most three quarters of the places are in use, which keeps searches short.
        if (++Count > _places.Length / 4 * 3)
        {
            Grow();
        }

        Put(new Place(hash, slot + 1));
    }

    public void Remove(uint hash, int slot)
    {
        var mask = (uint)_places.Length - 1;
        var hole = hash & mask;
        while (_places[hole].SlotPlusOne != slot + 1)
        {
            hole = (hole + 1) & mask;
        }

        // Entries that collisions pushed past the freed place move back into it. Otherwise a search for them would stop at the empty place.
        for (var i = (hole + 1) & mask; _places[i].SlotPlusOne != 0; i = (i + 1) & mask)
        {
            if (((i - _places[i].Hash) & mask) >= ((i - hole) & mask))
            {
                _places[hole] = _places[i];
                hole = i;
            }
        }

        _places[hole] = default;
        Count--;
    }

    private void Grow()
    {
        var old = _places;
        _places = new Place[old.Length * 2];
        foreach (var place in old)
        {
            if (place.SlotPlusOne != 0)
            {
                Put(place);
            }
        }
    }

    private void Put(Place place)
    {
        var mask = (uint)_places.Length - 1;
        var i = place.Hash & mask;
        while (_places[i].SlotPlusOne != 0)
        {
            i = (i + 1) & mask;
        }

        _places[i] = place;
    }

    /// <summary>One entry of the index. A zero in <c>SlotPlusOne</c> marks a free place.</summary>
    private readonly record struct Place(uint Hash, int SlotPlusOne);
}
