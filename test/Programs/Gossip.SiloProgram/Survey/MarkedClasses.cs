using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Runtime.Serialization;

// These classes are written as applications write them, and their stored names must not change.
#pragma warning disable CA1822, CA1852, IDE0032, IDE0044, IDE0052, IDE0060, MA0002, MA0009, MA0023, ORLEANS0004

namespace Gossip.SiloProgram.Survey;

internal enum Stage
{
    Open,
    Paid,
}

internal interface IRule;

[GenerateSerializer]
internal sealed class Holder<T>
{
    [Id(0)]
    public T Value { get; set; } = default!;
}

[GenerateSerializer]
internal readonly record struct Price(decimal Amount, string Currency);

[GenerateSerializer]
internal readonly record struct Sku(string Code);

[GenerateSerializer]
internal sealed record Line(string Product, int Count, Price Price);

[GenerateSerializer]
internal abstract record Happening;

[GenerateSerializer]
internal sealed record Opened(string By) : Happening;

[GenerateSerializer]
internal sealed record Closed(int Code) : Happening;

[GenerateSerializer]
internal sealed record Percent(int Off) : IRule;

[GenerateSerializer]
internal sealed class Item
{
    [Id(0)]
    public int Amount { get; set; }
}

[GenerateSerializer]
internal sealed class Cart
{
    [Id(0)]
    public List<Line> Lines { get; } = [];

    [Id(1)]
    public Stage Stage { get; set; }

    public decimal Total => Lines.Sum(line => line.Count * line.Price.Amount);
}

[GenerateSerializer]
internal sealed class Chat
{
    [Id(0)]
    public Queue<string> Recent { get; set; } = [];

    public IReadOnlyCollection<string> History => Recent;
}

[GenerateSerializer]
internal sealed class Outbox
{
    [Id(0)]
    [Newtonsoft.Json.JsonProperty]
    private Queue<string> _queue = [];

    public IEnumerable<string> Pending => _queue;

    public Outbox Put(string mail)
    {
        _queue.Enqueue(mail);
        return this;
    }
}

[GenerateSerializer]
internal sealed class Inbox
{
    [Id(0)]
    private readonly Queue<string> _queue = [];

    public IEnumerable<string> Unread => _queue;

    public Inbox Put(string mail)
    {
        _queue.Enqueue(mail);
        return this;
    }
}

[GenerateSerializer]
internal sealed class Room
{
    [Id(0)]
    public HashSet<string> Ids { get; set; } = [];

    public IReadOnlySet<string> Members => Ids;
}

[GenerateSerializer]
internal sealed class Auction
{
    public Item? Highest => Bids.LastOrDefault();

    [Id(0)]
    public List<Item> Bids { get; set; } = [];
}

[GenerateSerializer]
internal sealed class Board
{
    public IEnumerable<Item> Open => Tasks.Where(task => task.Amount > 0);

    [Id(0)]
    public List<Item> Tasks { get; set; } = [];
}

[GenerateSerializer]
internal sealed class PricesByCurrency : KeyedCollection<string, Price>
{
    protected override string GetKeyForItem(Price item) => item.Currency;
}

[GenerateSerializer]
internal sealed class Stock
{
    [Id(0)]
    public List<Item> All { get; set; } = [];

    [Id(1)]
    public Dictionary<string, Item> ByName { get; set; } = [];

    public Stock Put(string name)
    {
        All.Add(ByName[name] = new() { Amount = 10 });
        return this;
    }

    public Stock Sell(string name) => (ByName[name].Amount--, this).Item2;
}

[GenerateSerializer]
internal sealed class Game
{
    [Id(0)]
    public List<Item> Rounds { get; set; } = [];

    [Id(1)]
    public Item? Current { get; set; }

    public Game Begin()
    {
        Rounds.Add(Current = new());
        return this;
    }

    public Game Score() => (Current!.Amount++, this).Item2;
}

[GenerateSerializer]
internal sealed class Turns
{
    [Id(0)]
    public List<string> Red { get; set; } = [];

    [Id(1)]
    public List<string>? Playing { get; set; }

    public Turns Begin() => (Playing = Red, this).Item2;

    public Turns Join(string player)
    {
        Playing!.Add(player);
        return this;
    }
}

[GenerateSerializer]
internal sealed class Category
{
    [Id(0)]
    public Category? Parent { get; set; }

    [Id(1)]
    public List<Category> Children { get; set; } = [];

    public Category Add()
    {
        Children.Add(new() { Parent = this });
        return this;
    }
}

[GenerateSerializer]
internal sealed class Post
{
    [Id(0)]
    public ICollection<string> Tags { get; set; } = new HashSet<string>();

    public Post Tag(string tag)
    {
        Tags.Add(tag);
        return this;
    }
}

[GenerateSerializer]
internal sealed class Ladder
{
    [Id(0)]
    public IDictionary<int, string> Ranks { get; set; } = new SortedDictionary<int, string>();

    public Ladder Rank(int rank) => (Ranks[rank] = "new", this).Item2;
}

[GenerateSerializer]
internal sealed class Notes
{
    private readonly Lazy<List<string>> _lines = new();

    [Id(0)]
    public string Title { get; set; } = "";

    public List<string> Lines => _lines.Value;
}

[GenerateSerializer]
internal sealed class Ledger
{
    private readonly List<int> _entries = [];

    [Id(0)]
    public string Title { get; set; } = "";

    public IReadOnlyList<int> Entries => _entries;

    public Ledger Book(int amount)
    {
        _entries.Add(amount);
        return this;
    }
}

[GenerateSerializer]
internal sealed class Overdraft
{
    [Id(0)]
    public int Balance { get; set; }

    [OnDeserialized]
    private void Check(StreamingContext context) => ArgumentOutOfRangeException.ThrowIfNegative(Balance);
}

[GenerateSerializer]
internal sealed class Hero
{
    [Id(0)]
    private int _health;

    public int Health { get => _health; set => _health = Math.Min(value, MaxHealth); }

    [Id(1)]
    public int MaxHealth { get; set; } = 100;
}

[GenerateSerializer]
internal sealed class Settings : INotifyPropertyChanged
{
    [Id(0)]
    private string _theme = "light";

    public event PropertyChangedEventHandler? PropertyChanged;

    public string Theme
    {
        get => _theme;
        set
        {
            _theme = value;
            PropertyChanged?.Invoke(this, new(nameof(Theme)));
        }
    }
}

[GenerateSerializer]
internal sealed class Visit
{
    [Id(0)]
    public Guid Id { get; } = Guid.NewGuid();

    [Id(1)]
    public DateTime Created { get; } = DateTime.UtcNow;
}

[GenerateSerializer]
internal sealed record Address
{
    [Id(0)]
    public required string City { get; init; }

    [Id(1)]
    public required string? Zip { get; init; }
}

[GenerateSerializer]
internal sealed class Mail
{
    private Mail()
    {
    }

    [Id(0)]
    public string Text { get; private init; } = "";

    public static Mail Parse(string text) => new() { Text = text.ToLowerInvariant() };
}

[GenerateSerializer]
internal sealed record Revision(int Number, Revision? Previous)
{
    public static Revision Chain(int length) => new(length, length == 1 ? null : Chain(length - 1));

    public int Length() => 1 + (Previous?.Length() ?? 0);
}
