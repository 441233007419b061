using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>A hash table with linear probing that maps a node id to the member's slot in the <see cref="MemberTable"/>.</summary>
/// <remarks>
/// Nearly every received membership message needs a lookup, so cache misses matter in a large cluster. An entry therefore takes only eight bytes, and the
/// member itself is read only if the hash matches.
/// </remarks>
/// <param name="seed">Makes the hashes differ between nodes, so that an attacker cannot choose identities that collide.</param>
internal sealed class MemberIndex(ulong seed)
{
    private const int InitialCapacity = 16;

    private Entry[] _entries = new Entry[InitialCapacity];

    public int Count { get; private set; }

    /// <summary>Hashes a node id. The low bits select the first entry to probe.</summary>
    public uint Hash(NodeId id) => (uint)SeededRandom.Mix(SeededRandom.Mix(id.LowBits ^ seed) ^ id.HighBits);

    /// <summary>Gets the next slot whose entry has the given hash, or -1 if there are no more. Set <paramref name="probe"/> to 0 for the first call.</summary>
    public int Next(uint hash, ref uint probe)
    {
        var mask = (uint)_entries.Length - 1;
        while (true)
        {
            var entry = _entries[(hash + probe++) & mask];
            if (entry.SlotPlusOne == 0)
            {
                return -1;
            }

            if (entry.Hash == hash)
            {
                return entry.SlotPlusOne - 1;
            }
        }
    }

    public void Add(uint hash, int slot)
    {
        // Keep the load factor at or below 3/4, so that searches stay short.
        if (++Count > _entries.Length / 4 * 3)
        {
            Grow();
        }

        Put(new Entry(hash, slot + 1));
    }

    public void Remove(uint hash, int slot)
    {
        var mask = (uint)_entries.Length - 1;
        var hole = hash & mask;
        while (_entries[hole].SlotPlusOne != slot + 1)
        {
            hole = (hole + 1) & mask;
        }

        // Move back the entries that collisions pushed past the hole. Otherwise a search for them would stop at the hole.
        for (var i = (hole + 1) & mask; _entries[i].SlotPlusOne != 0; i = (i + 1) & mask)
        {
            if (((i - _entries[i].Hash) & mask) >= ((i - hole) & mask))
            {
                _entries[hole] = _entries[i];
                hole = i;
            }
        }

        _entries[hole] = default;
        Count--;
    }

    private void Grow()
    {
        var old = _entries;
        _entries = new Entry[old.Length * 2];
        foreach (var entry in old)
        {
            if (entry.SlotPlusOne != 0)
            {
                Put(entry);
            }
        }
    }

    private void Put(Entry entry)
    {
        var mask = (uint)_entries.Length - 1;
        var i = entry.Hash & mask;
        while (_entries[i].SlotPlusOne != 0)
        {
            i = (i + 1) & mask;
        }

        _entries[i] = entry;
    }

    /// <summary>One entry of the index. A zero in <c>SlotPlusOne</c> marks a free entry.</summary>
    private readonly record struct Entry(uint Hash, int SlotPlusOne);
}
