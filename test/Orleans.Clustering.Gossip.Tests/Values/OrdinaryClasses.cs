using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Classes in the shapes that applications give them. No way of writing may refuse one.</summary>
internal static class OrdinaryClasses
{
    public static Dictionary<string, Func<object>> All { get; } = new(StringComparer.Ordinal)
    {
        ["record"] = static () => new Line("tea", 2, 1.50m),
        ["nested records"] = static () => new Invoice(Guid.AllBitsSet, [new("tea", 2, 50m), new("milk", 0, 0.00m)], null),
        ["collection expression"] = static () => new Team(["ann", "bo"]),
        ["query"] = static () => new Team(Enumerable.Range(1, 3).Select(static number => $"player {number}")),
        ["entity with equality by id"] = static () => new Customer("ann"),
        ["required members"] = static () => new Login { User = "ann", Roles = ["admin"] },
        ["get-only list"] = static () => new Basket { Items = { "tea" } },
        ["get-only object"] = static () => new Settings { Theme = { Name = "dark" } },
        ["headers that ignore case"] = static () => new Request { Headers = { ["Host"] = "a" } },
        ["headers that were replaced"] = static () => new Request { Headers = new(StringComparer.Ordinal) { ["Host"] = "a", ["host"] = "b" } },
        ["navigation set"] = static () => new Blog { Tags = { "news" } },
        ["set behind an interface"] = static () => new Team(new HashSet<string>(StringComparer.Ordinal) { "ann" }),
        ["cache of a getter"] = static () => Using(new Report { Title = "may" }, static report => _ = report.Heading),
        ["cache of the field keyword"] = static () => Using(new Report { Title = "may" }, static report => _ = report.Words),
        ["cached hash code"] = static () => Using(new Report { Title = "may" }, static report => _ = report.GetHashCode()),
        ["lazy cache"] = static () => Using(new Report { Title = "may" }, static report => report.Count()),
        ["lazy list"] = static () => new Notebook { Notes = { "a" } },
        ["event"] = static () => Using(new Model { Name = "ann" }, static model => model.PropertyChanged += static (_, _) => { }),
        ["locks"] = static () => new Counter().Increment(),
        ["ignored events of an aggregate"] = static () => new Order().Ship(),
        ["field that is not serialized"] = static () => Using(new Session { User = "ann" }, static session => session.Touch()),
        ["computed properties"] = static () => new Basket { Items = { "b", "a" } },
        ["setter that checks"] = static () => new Stock(),
        ["setter that trims"] = static () => new Stock { Name = " tea ", Count = 3 },
        ["constructor that normalizes"] = static () => new Mail("Ann@Example.org"),
        ["constructor that copies"] = static () => new Route(["a", "b"]),
        ["immutable collections"] = static () => new Snapshot([1, 2], ["a"], Enumerable.Range(0, 40).ToImmutableDictionary(static each => $"k{each}")),
        ["concurrent dictionary"] = static () => new Board(new(Enumerable.Range(0, 200).ToDictionary(static each => each * 37L, static each => $"{each}"))),
        ["sorted and queued"] = static () => new Agenda(new() { [2] = "b", [1] = "a" }, new([1, 2]), [3, 1]),
        ["observable collection"] = static () => new Model { Names = { "a" } },
        ["times"] = static () => new Times(DateTime.UnixEpoch, new(2026, 7, 1, 12, 0, 0, TimeSpan.FromHours(2)), TimeSpan.MaxValue, new(2026, 1, 2), null),
        ["addresses"] = static () => new Link(new("https://example.org/a%20b#c"), new(1, 2), [1, 2]),
        ["tuples"] = static () => new Carrying<(int Count, decimal Price, string? Name)>((0, 1.10m, null)),
        ["typed ids"] = static () => new Carrying<List<TenantId>>([new(7), default]),
        ["flags"] = static () => new Carrying<FileShare?>(FileShare.Read | FileShare.Delete),
        ["bag of simple values"] = static () => new Bag { Values = { ["count"] = 2, ["name"] = "tea", ["hot"] = true, ["weight"] = 0.5, ["none"] = null } },
        ["omitted defaults"] = static () => new Switches { IsOn = false },
        ["names for other serializers"] = static () => new Document { Id = "7", PartitionKey = "eu" },
        ["listed derived types"] = static () => new Carrying<List<Step>>([new Pause(2), new Stop()]),
        ["tree"] = static () => new Folder { Children = { new() { Children = { new() } } } },
    };

    private static T Using<T>(T value, Action<T> use)
    {
        use(value);
        return value;
    }

    [GenerateSerializer]
    internal sealed record Line(string Product, int Count, decimal Price);

    [GenerateSerializer]
    internal sealed record Invoice(Guid Id, List<Line> Lines, Line? Discount);

    [GenerateSerializer]
    internal sealed record Team(IEnumerable<string> Players);

    [GenerateSerializer]
    internal sealed record Snapshot(ImmutableArray<int> Numbers, ImmutableList<string> Names, ImmutableDictionary<string, int> Counts);

    [GenerateSerializer]
    internal sealed record Board(ConcurrentDictionary<long, string> Players);

    [GenerateSerializer]
    internal sealed record Agenda(SortedDictionary<int, string> Days, Queue<int> Waiting, SortedSet<int> Rooms);

    [GenerateSerializer]
    internal sealed record Times(DateTime At, DateTimeOffset Local, TimeSpan Length, DateOnly Day, DateTime? End);

    [GenerateSerializer]
    internal sealed record Link(Uri Target, Version Version, byte[] Hash);

    [GenerateSerializer]
    internal readonly record struct TenantId(int Value);

    [GenerateSerializer]
    [JsonDerivedType(typeof(Pause), "pause")]
    [JsonDerivedType(typeof(Stop), "stop")]
    internal abstract record Step;

    [GenerateSerializer]
    internal sealed record Pause(int Seconds) : Step;

    [GenerateSerializer]
    internal sealed record Stop : Step;

    // The classes below have no attributes of Orleans, which would excuse their hidden members.
    internal abstract class Entity
    {
        public Guid Id { get; private set; } = Guid.NewGuid();

        public DateTime Created { get; } = DateTime.UtcNow;

        public override bool Equals(object? obj) => obj is Entity other && other.Id == Id;

        public override int GetHashCode() => Id.GetHashCode();
    }

    internal sealed class Customer(string name) : Entity
    {
        public string Name { get; private set; } = name;
    }

    internal sealed class Login
    {
        public required string User { get; init; }

        public required string[] Roles { get; init; }
    }

    internal sealed class Basket
    {
        public List<string> Sorted => [.. Items.Order(StringComparer.Ordinal)];

        public List<string> Same => Items;

        public List<string> Items { get; } = [];

        public bool IsEmpty => Items.Count == 0;
    }

    internal sealed class Theme
    {
        public string Name { get; set; } = "light";
    }

    internal sealed class Settings
    {
        public Theme Theme { get; } = new();
    }

    internal sealed class Request
    {
        public Dictionary<string, string> Headers { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    internal sealed class Blog
    {
        public ICollection<string> Tags { get; set; } = new HashSet<string>(StringComparer.Ordinal);
    }

    internal sealed class Report
    {
        private readonly Lazy<int> _count;
        private string? _heading;
        private int? _hash;

        public Report() => _count = new(() => Title.Length);

        public string Title { get; set; } = "";

        public string Heading => _heading ??= Title.ToUpperInvariant();

        public string[] Words => field ??= Title.Split(' ');

        public int Count() => _count.Value;

        public override int GetHashCode() => _hash ??= Title.Length;
    }

    internal sealed class Notebook
    {
        public List<string> Notes { get => field ??= []; set; }
    }

    internal sealed class Model : INotifyPropertyChanged
    {
        private string _name = "";

        public event PropertyChangedEventHandler? PropertyChanged;

        public ObservableCollection<string> Names { get; } = [];

        public string Name
        {
            get => _name;
            set
            {
                _name = value;
                PropertyChanged?.Invoke(this, new(nameof(Name)));
            }
        }
    }

    internal sealed class Counter
    {
        private readonly Lock _gate = new();
        private readonly object _sync = new();

        public int Value { get; private set; }

        public Counter Increment()
        {
            lock (_gate)
            {
                lock (_sync)
                {
                    Value++;
                    return this;
                }
            }
        }
    }

    internal sealed class Order
    {
        private readonly List<string> _domainEvents = [];

        public string Status { get; private set; } = "open";

        [JsonIgnore]
        [Newtonsoft.Json.JsonIgnore]
        public IReadOnlyList<string> DomainEvents => _domainEvents;

        public Order Ship()
        {
            Status = "shipped";
            _domainEvents.Add(Status);
            return this;
        }
    }

    internal sealed class Session
    {
        [NonSerialized]
        private int _uses;

        public string? User { get; set; }

        public int Touch() => ++_uses;
    }

    internal sealed class Stock
    {
        public string Name { get; set => field = value.Trim(); } = "";

        public int Count { get; set => field = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(value)); }
    }

    internal sealed class Mail(string address)
    {
        public string Address { get; } = address.ToUpperInvariant();
    }

    internal sealed class Route(IReadOnlyList<string> stops)
    {
        public IReadOnlyList<string> Stops { get; } = stops.ToList().AsReadOnly();
    }

    internal sealed class Bag
    {
        public Dictionary<string, object?> Values { get; } = new(StringComparer.Ordinal);
    }

    internal sealed class Switches
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOn { get; set; } = true;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; set; }
    }

    [DataContract]
    internal sealed class Document
    {
        [DataMember(Name = "id")]
        public string? Id { get; set; }

        [Newtonsoft.Json.JsonProperty("pk")]
        public string? PartitionKey { get; set; }
    }

    internal sealed class Folder
    {
        public List<Folder> Children { get; } = [];
    }
}
