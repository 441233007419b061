using System.Collections;

namespace Gossip.Coordination;

/// <summary>
/// The entries of the store in ordinal order of their keys, as an immutable B+ tree. A change copies only the nodes on its path, so versions of the tree share
/// all other nodes.
/// </summary>
/// <remarks>The immutable collections of .NET can neither enumerate from a key, nor compare two versions without visiting what they share.</remarks>
internal sealed class EntryTree : IEnumerable<StoredEntry>
{
    private const int MaxSlots = 32;
    private const int MinSlots = 8;

    private readonly Slot[] _root;

    /// <summary>The number of levels below the root.</summary>
    private readonly int _depth;

    private EntryTree(Slot[] root, int depth)
    {
        _root = root;
        _depth = depth;
    }

    public static EntryTree Empty { get; } = new([], 0);

    public StoredEntry? Find(string key)
    {
        var node = _root;
        for (var depth = _depth; depth > 0; depth--)
        {
            node = node[ChildIndex(node, key)].Child;
        }

        var index = Search(node, key);
        return index >= 0 ? node[index].Entry : null;
    }

    /// <summary>Writes and removes entries. The edits must be in ordinal order of their keys, with no key twice.</summary>
    public EntryTree With(params ReadOnlySpan<EntryEdit> edits)
    {
        var root = Edit(_root, _depth, edits);
        var depth = _depth;
        while (root.Length > MaxSlots)
        {
            root = Group(root);
            depth++;
        }

        while (depth > 0 && root.Length == 1)
        {
            root = root[0].Child;
            depth--;
        }

        return root.Length == 0 ? Empty : new EntryTree(root, depth);
    }

    /// <summary>Enumerates the entries, beginning with the first whose key is not below the given one.</summary>
    public IEnumerable<StoredEntry> From(string key)
    {
        var rest = new Walk(this);
        while (rest.TryPeek(out var slot, out var depth))
        {
            if (depth > 0)
            {
                rest.Open(skipped: ChildIndex(slot.Child, key));
            }
            else if (string.CompareOrdinal(rest.Take().Key, key) >= 0)
            {
                yield return slot.Entry;
            }
        }
    }

    /// <summary>Enumerates the edits that turn another tree into this one, in order. Nodes that both trees share are skipped.</summary>
    public IEnumerable<EntryEdit> EditsSince(EntryTree basis)
    {
        var before = new Walk(basis);
        var after = new Walk(this);
        while (true)
        {
            var hasOld = before.TryPeek(out var old, out var oldDepth);
            var hasNew = after.TryPeek(out var now, out var nowDepth);
            if (!hasOld && !hasNew)
            {
                yield break;
            }

            // This merges two sorted sequences. The slot with the lower key goes first, and of two with the same key, the taller one is opened.
            var order = (hasOld, hasNew) switch
            {
                (false, _) => 1,
                (_, false) => -1,
                _ => string.CompareOrdinal(old.Key, now.Key),
            };
            var isOldFirst = order < 0 || (order == 0 && oldDepth >= nowDepth);
            if (order == 0 && IsUnchanged(old, now))
            {
                before.Take();
                after.Take();
            }
            else if (oldDepth > 0 && isOldFirst)
            {
                before.Open();
            }
            else if (nowDepth > 0 && order >= 0)
            {
                after.Open();
            }
            else if (order < 0)
            {
                before.Take();
                yield return new EntryEdit(old.Key, null);
            }
            else
            {
                if (order == 0)
                {
                    before.Take(); // overwritten
                }

                after.Take();
                yield return new EntryEdit(now.Key, now.Entry);
            }
        }
    }

    public IEnumerator<StoredEntry> GetEnumerator() => From("").GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static bool IsUnchanged(Slot old, Slot now)
    {
        if (ReferenceEquals(old.Item, now.Item))
        {
            return true;
        }

        return old.Item is StoredEntry oldEntry && now.Item is StoredEntry newEntry && oldEntry.HasContentOf(newEntry);
    }

    /// <summary>Returns the slots of a node after the edits. There may be too many or too few for one node.</summary>
    private static Slot[] Edit(Slot[] node, int depth, ReadOnlySpan<EntryEdit> edits)
    {
        if (depth == 0)
        {
            return EditLeaf(node, edits);
        }

        var shared = node;

        // From the last edit to the first, so that the children that still have edits to come keep their bounds.
        while (!edits.IsEmpty)
        {
            var index = ChildIndex(node, edits[^1].Key);
            var first = edits.Length - 1;
            while (first > 0 && (index == 0 || string.CompareOrdinal(edits[first - 1].Key, node[index].Key) >= 0))
            {
                first--;
            }

            var slots = Edit(node[index].Child, depth - 1, edits[first..]);
            var end = index + 1;
            if (slots.Length < MinSlots && node.Length > 1)
            {
                // An underfull child merges with a sibling. Group splits the result again if it is too large.
                if (index > 0)
                {
                    index--;
                    slots = [.. node[index].Child, .. slots];
                }
                else
                {
                    slots = [.. slots, .. node[end].Child];
                    end++;
                }
            }

            var replacesOneChild = end == index + 1 && slots.Length is > 0 and <= MaxSlots;
            if (replacesOneChild)
            {
                node = node == shared ? [.. node] : node;
                node[index] = new Slot(slots[0].Key, slots);
            }
            else
            {
                node = [.. node.AsSpan(0, index), .. Group(slots), .. node.AsSpan(end)];
            }

            edits = edits[..first];
        }

        return node;
    }

    private static Slot[] EditLeaf(ReadOnlySpan<Slot> leaf, ReadOnlySpan<EntryEdit> edits)
    {
        var count = leaf.Length;
        foreach (var (key, entry) in edits)
        {
            if (Search(leaf, key) >= 0)
            {
                count--;
            }

            if (entry is not null)
            {
                count++;
            }
        }

        var slots = new Slot[count];
        var written = 0;
        foreach (var (key, entry) in edits)
        {
            var index = Search(leaf, key);
            var kept = leaf[..(index < 0 ? ~index : index)];
            kept.CopyTo(slots.AsSpan(written));
            written += kept.Length;
            leaf = leaf[(index < 0 ? ~index : index + 1)..];
            if (entry is not null)
            {
                slots[written++] = new Slot(entry.Key, entry);
            }
        }

        leaf.CopyTo(slots.AsSpan(written));
        return slots;
    }

    /// <summary>Divides slots evenly among as few nodes as possible, and returns the slots of those nodes.</summary>
    private static Slot[] Group(Slot[] slots)
    {
        var nodes = new Slot[(slots.Length + MaxSlots - 1) / MaxSlots];
        for (var i = 0; i < nodes.Length; i++)
        {
            var node = nodes.Length == 1 ? slots : slots[(int)((long)slots.Length * i / nodes.Length)..(int)((long)slots.Length * (i + 1) / nodes.Length)];
            nodes[i] = new Slot(node[0].Key, node);
        }

        return nodes;
    }

    /// <summary>Finds the last slot whose key is not above the given one, or else the first slot.</summary>
    private static int ChildIndex(Slot[] node, string key)
    {
        var index = Search(node, key);
        return index >= 0 ? index : Math.Max(~index - 1, 0);
    }

    private static int Search(ReadOnlySpan<Slot> node, string key) => node.BinarySearch(new SoughtKey(key));

    /// <summary>An entry with its key, or a node with the first key in it.</summary>
    private readonly record struct Slot(string Key, object Item)
    {
        public Slot[] Child => (Slot[])Item;

        public StoredEntry Entry => (StoredEntry)Item;
    }

    private readonly record struct SoughtKey(string Key) : IComparable<Slot>
    {
        public int CompareTo(Slot other) => string.CompareOrdinal(Key, other.Key);
    }

    /// <summary>What remains of a tree, as a sequence of slots in order. The next slot can be taken whole, or be replaced by its own slots.</summary>
    private sealed class Walk
    {
        private readonly Stack<(Slot Slot, int Depth)> _rest = new();

        public Walk(EntryTree tree)
        {
            if (tree._root.Length > 0)
            {
                _rest.Push((new Slot(tree._root[0].Key, tree._root), tree._depth + 1));
            }
        }

        /// <summary>Gets the next slot, and the number of levels below it, which is 0 for an entry.</summary>
        public bool TryPeek(out Slot slot, out int depth)
        {
            var hasNext = _rest.TryPeek(out var next);
            (slot, depth) = next;
            return hasNext;
        }

        public Slot Take() => _rest.Pop().Slot;

        public void Open(int skipped = 0)
        {
            var (slot, depth) = _rest.Pop();
            for (var i = slot.Child.Length - 1; i >= skipped; i--)
            {
                _rest.Push((slot.Child[i], depth - 1));
            }
        }
    }
}

/// <summary>The new entry of a key, or null to remove the key.</summary>
internal readonly record struct EntryEdit(string Key, StoredEntry? Entry);
