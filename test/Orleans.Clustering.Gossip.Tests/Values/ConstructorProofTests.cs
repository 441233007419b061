using System.Reflection;
using Gossip;
using Gossip.Codecs;
using Gossip.SiloProgram.Values;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Only a constructor that provably keeps its arguments lets a value skip the check.</summary>
public sealed class ConstructorProofTests(StateStorage storage) : IClassFixture<StateStorage>
{
    public static TheoryData<WriteWay> AllWays => WriteWays.All;

    [Theory]
    [InlineData(typeof(Line), true)]
    [InlineData(typeof(PricedLine), true)]
    [InlineData(typeof(Point), true)]
    [InlineData(typeof(Carrying<string>), true)]
    [InlineData(typeof(Classic), true)]
    [InlineData(typeof(Initialized), true)]
    [InlineData(typeof(Validated<int>), false)]
    [InlineData(typeof(Clamped<int>), false)]
    [InlineData(typeof(Swapped), false)]
    [InlineData(typeof(Overwritten), false)]
    [InlineData(typeof(ChangedInPlace), false)]
    [InlineData(typeof(Overridable), false)]
    [InlineData(typeof(Subscribing), false)]
    [InlineData(typeof(Failing), false)]
    public void Constructor_is_proven_if_it_only_stores(Type type, bool expected)
    {
        var constructor = Assert.Single(type.GetConstructors(BindingFlags.Instance | BindingFlags.Public));
        var names = constructor.GetParameters().Select(static parameter => char.ToUpperInvariant(parameter.Name![0]) + parameter.Name[1..]);

        Assert.Equal(expected, ConstructorProof.OnlyStores(constructor, [.. names.Select(ValueLayout.Of(type).Find)]));
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Ordinary_value_proves_nothing_about_the_next(WriteWay way)
    {
        AssertKeptOrRefused(new Validated<int>(0, 5), new(0, 5) { Count = -3 });
        AssertKeptOrRefused(new Clamped<int>(0, 50), new(0, 50) { Count = 120 });
        AssertKeptOrRefused(new Carrying<HashSet<Ranked>>(Ranked.SetOf(1, 2)), new(Ranked.SetOf(1, 1)), static set => set.Value.Count);

        void AssertKeptOrRefused<T>(T ordinary, T unusual, Func<T, object>? see = null)
        {
            see ??= static value => ValueText.Of(value);
            storage.Write(way, ordinary);
            Func<T>? read = null;
            if (Record.Exception(() => read = storage.Write(way, unusual)) is not PayloadException)
            {
                Assert.Equal(see(unusual), see(read!()));
            }
        }
    }

    internal record Line(string Product, int Count);

    internal sealed record PricedLine(string Product, int Count, decimal Price, DateTime At, bool IsPaid) : Line(Product, Count);

    internal readonly record struct Point(int X, int Y);

    internal sealed class Classic
    {
        public Classic(string name, int count) => (Name, Count) = (name, count);

        public string Name { get; set; }

        public int Count { get; }
    }

    internal sealed class Initialized
    {
        public Guid Id { get; set; } = Guid.NewGuid();

        public List<int> Items { get; } = [1, 2];

        public Line First { get; set; } = new("tea", 1);

        public DateTime? At { get; set; } = DateTime.UtcNow;
    }

    internal sealed class Swapped(int left, int right)
    {
        public int Left { get; } = right;

        public int Right { get; } = left;
    }

    internal sealed class Overwritten
    {
        public Overwritten(int count)
        {
            Count = count;
            Reset();
        }

        public int Count { get; set; }

        private void Reset() => Count = 0;
    }

    internal sealed class ChangedInPlace
    {
        public ChangedInPlace(List<int> items)
        {
            Items = items;
            Items.Sort();
        }

        public List<int> Items { get; }
    }

    internal abstract class WithVirtualCount
    {
        public virtual int Count { get; set; }
    }

    internal sealed class Overridable : WithVirtualCount
    {
        public Overridable(int count) => Count = count;
    }

    internal sealed class Subscribing
    {
        public Subscribing() => Items.CollectionChanged += (_, _) => Items.Clear();

        public System.Collections.ObjectModel.ObservableCollection<int> Items { get; } = [];
    }

    internal sealed class Failing
    {
        public Failing() => throw new NotSupportedException();
    }
}
