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

    private EntryTree(Slot[] root, int depth) => (_root, _depth) = (root, depth);

    public static EntryTree Empty { get; } = new([], 0);

    public StoredEntry? Find(string key)
    {
        var node = _root;
        for (var depth = _depth; depth > 0; depth--)
        {
            node = node[ChildIndex(node, key)].Child;
        }

        return Search(node, key) is >= 0 and var index ? node[index].Entry : null;
    }

    /// <summary>Writes and removes entries. The edits must be in ordinal order of their keys, with no key twice.</summary>
    public EntryTree With(params ReadOnlySpan<EntryEdit> edits)
    {
        var (root, depth) = (Edit(_root, _depth, edits), _depth);
        for (; root.Length > MaxSlots; depth++)
        {
            root = Group(root);
        }

        for (; depth > 0 && root.Length == 1; depth--)
        {
            root = root[0].Child;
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
        var (before, after) = (new Walk(basis), new Walk(this));
        while (true)
        {
            var (hasOld, hasNew) = (before.TryPeek(out var old, out var oldDepth), after.TryPeek(out var now, out var nowDepth));
            if (!hasOld && !hasNew)
            {
                yield break;
            }

            var order = !hasOld ? 1 : !hasNew ? -1 : string.CompareOrdinal(old.Key, now.Key);
            if (order == 0 && (ReferenceEquals(old.Item, now.Item) || (oldDepth == 0 && nowDepth == 0 && old.Entry.HasContentOf(now.Entry))))
            {
                _ = (before.Take(), after.Take());
            }
            else if (oldDepth > 0 && (order < 0 || (order == 0 && oldDepth >= nowDepth)))
            {
                before.Open();
            }
            else if (nowDepth > 0 && order >= 0)
            {
                after.Open();
            }
            else
            {
                _ = order <= 0 ? before.Take() : default;
                yield return order < 0 ? new EntryEdit(old.Key, null) : new EntryEdit(now.Key, after.Take().Entry);
            }
        }
    }

    public IEnumerator<StoredEntry> GetEnumerator() => From("").GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the slots of a node after the edits. There may be too many or too few for one node.</summary>
    private static Slot[] Edit(Slot[] node, int depth, ReadOnlySpan<EntryEdit> edits)
    {
        if (depth == 0)
        {
            return EditLeaf(node, edits);
        }

        // From the last edit to the first, so that the children that still have edits to come keep their bounds.
        while (!edits.IsEmpty)
        {
            var (index, first) = (ChildIndex(node, edits[^1].Key), edits.Length - 1);
            while (first > 0 && (index == 0 || string.CompareOrdinal(edits[first - 1].Key, node[index].Key) >= 0))
            {
                first--;
            }

            var (slots, end) = (Edit(node[index].Child, depth - 1, edits[first..]), index + 1);
            if (slots.Length < MinSlots && node.Length > 1)
            {
                slots = index > 0 ? [.. node[--index].Child, .. slots] : [.. slots, .. node[end++].Child];
            }

            node = [.. node.AsSpan(0, index), .. Group(slots), .. node.AsSpan(end)];
            edits = edits[..first];
        }

        return node;
    }

    private static Slot[] EditLeaf(ReadOnlySpan<Slot> leaf, ReadOnlySpan<EntryEdit> edits)
    {
        var count = leaf.Length;
        foreach (var (key, entry) in edits)
        {
            count += (entry is null ? 0 : 1) - (Search(leaf, key) < 0 ? 0 : 1);
        }

        var (slots, written) = (new Slot[count], 0);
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
    private static int ChildIndex(Slot[] node, string key) => Search(node, key) is var index && index >= 0 ? index : Math.Max(~index - 1, 0);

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
