using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

public sealed class EntryTreeTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 40)]
    [InlineData(3, 3000)]
    [Slow]
    public void Tree_that_grows_and_shrinks_agrees_with_a_sorted_dictionary(int seed, int mostEdits)
    {
        const int Steps = 200;
        var random = new Random(seed);
        var (tree, model) = (EntryTree.Empty, new SortedDictionary<string, StoredEntry>(StringComparer.Ordinal));
        List<EntryTree> earlier = [tree];
        for (var step = 1; step <= Steps; step++)
        {
            var first = random.Next(mostEdits * 3);
            var removes = step % (Steps / 2) > Steps / 4 ? 0.97 : 0.2;
            EntryEdit[] edits = [.. Enumerable.Range(0, random.Next(mostEdits) + 1).Select(i => KeyOf(step % 2 == 0 ? first + i : random.Next(mostEdits * 4)))
                .Distinct().Order(StringComparer.Ordinal).Select(key => new EntryEdit(key, random.NextDouble() < removes ? null : Entry(key, step)))];
            foreach (var (key, entry) in edits)
            {
                _ = entry is null ? model.Remove(key) : (model[key] = entry) is not null;
            }

            tree = tree.With(edits);
            var (sought, basis) = (KeyOf(random.Next(mostEdits * 4)), earlier[random.Next(earlier.Count)]);
            earlier.Add(tree);

            Assert.True(model.Values.SequenceEqual(tree, ReferenceEqualityComparer.Instance));
            Assert.Same(model.GetValueOrDefault(sought), tree.Find(sought));
            Assert.Equal(model.Keys.Where(key => string.CompareOrdinal(key, sought) >= 0).Take(40), tree.From(sought).Take(40).Select(entry => entry.Key));
            Assert.True(basis.With([.. tree.EditsSince(basis)]).SequenceEqual(tree, ReferenceEqualityComparer.Instance));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Entries_within_a_batch_and_after_it_agree_with_a_sorted_dictionary(int seed)
    {
        var random = new Random(seed);
        var store = StoreEntries.Empty;
        var model = new SortedDictionary<string, StoredEntry>(StringComparer.Ordinal);
        for (var version = 1; version <= 2000; version++)
        {
            var key = KeyOf(random.Next(100));
            if (random.Next(3) == 0)
            {
                model.Remove(key);
                store = store.Remove(key, version);
            }
            else
            {
                model[key] = Entry(key, version);
                store = store.Put(model[key]);
            }

            store = random.Next(2 * PendingEdits.MaxCount) == 0 ? store.EndBatch() : store;
            var sought = KeyOf(random.Next(100));
            Assert.Same(model.GetValueOrDefault(sought), store.Find(sought));
            Assert.True(model.Values.SequenceEqual(store.List(""), ReferenceEqualityComparer.Instance));
        }
    }

    [Fact]
    public void Edits_since_an_equal_tree_that_shares_nothing_are_only_the_differences()
    {
        var (one, other) = (Build(), Build());
        EntryEdit[] edits = [new(KeyOf(7), null), new(KeyOf(4000), Entry(KeyOf(4000), 2)), new("z", Entry("z", 2))];

        Assert.Equal(edits, other.With(edits).EditsSince(one));
        Assert.Equal(edits, one.With(edits).EditsSince(one));

        static EntryTree Build() => EntryTree.Empty.With([.. Enumerable.Range(0, 5000).Select(i => new EntryEdit(KeyOf(i), Entry(KeyOf(i), 1)))]);
    }

    private static string KeyOf(int number) => $"{number:D6}";

    private static StoredEntry Entry(string key, long version) => new(key, PayloadKind.Bytes, new byte[] { 1 }, version);
}
