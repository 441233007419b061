using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

#pragma warning disable MA0002 // applications rarely name a comparer

namespace Gossip.SiloProgram.Survey;

/// <summary>A value in a shape that applications store. It is judged by what its user sees of it.</summary>
internal sealed record SurveySample(string Name, Type Type, Func<object> Create, Func<object, object?> See)
{
    private static readonly DateTime Noon = new(2026, 7, 1, 12, 0, 0, DateTimeKind.Utc);

    /// <summary>Gets those with Orleans' attributes.</summary>
    public static SurveySample[] Marked { get; } =
    [
        Of("cart", () => new Cart { Lines = { new("tea", 2, new(3.50m, "EUR")) }, Stage = Stage.Paid }, c => (c.Lines, c.Stage, c.Total)),
        Of("enum-keys", () => Hold(new Dictionary<Stage, int> { [Stage.Paid] = 2 }), h => h.Value),
        Of("date-keys", () => Hold(new Dictionary<DateOnly, decimal> { [new(2026, 3, 1)] = 2.50m }), h => h.Value),
        Of("time-keys", () => Hold(new SortedList<DateTime, double> { [Noon.AddTicks(7)] = 0.1 }), h => h.Value.Keys),
        Of("offset-keys", () => Hold(new Dictionary<DateTimeOffset, int> { [new(2026, 1, 1, 9, 0, 0, TimeSpan.FromHours(9))] = 1 }), h => h.Value.Keys),
        Of("grain-id-keys", () => Hold(new Dictionary<GrainId, int> { [GrainId.Create("room", "7")] = 1 }), h => h.Value),
        Of("typed-id-keys", () => Hold(new Dictionary<Sku, int> { [new("tea")] = 2 }), h => h.Value),
        Of("tuple-keys", () => Hold(new Dictionary<(int, int), string> { [(1, 2)] = "rook" }), h => h.Value),
        Of("schema-keys", () => Hold(new Dictionary<string, string> { ["$schema"] = "a", ["$5 off"] = "b" }), h => h.Value),
        Of("reserved-key", () => Hold(new Dictionary<string, string> { ["$type"] = "post" }), h => h.Value),
        Of("queue-of-records", () => Hold(new Queue<Price>([new(1, "EUR"), new(2, "EUR")])), h => h.Value),
        Of("queue-with-view", () => new Chat { Recent = new(["hi", "bye"]) }, c => c.History),
        Of("marked-queue-with-view", () => new Outbox().Put("mail"), o => o.Pending),
        Of("private-queue-with-view", () => new Inbox().Put("mail"), o => o.Unread),
        Of("set-with-view", () => new Room { Ids = ["a", "b"] }, r => r.Members),
        Of("last-item-first", () => new Auction { Bids = [new() { Amount = 5 }, new() { Amount = 9 }] }, a => a.Bids.Select(bid => bid?.Amount)),
        Of("filter-first", () => new Board { Tasks = [new() { Amount = 5 }, new()] }, b => b.Tasks.Select(task => task?.Amount)),
        Of("priority-queue", () => Hold(new PriorityQueue<string, int>([("b", 2), ("a", 1)])), h => h.Value.Count),
        Of("linked-list", () => Hold(new LinkedList<string>(["a", "b"])), h => h.Value),
        Of("observable-list", () => Hold(new ObservableCollection<string>(["a"])), h => h.Value),
        Of("keyed-collection", () => Hold(new PricesByCurrency { new(1, "EUR") }), h => h.Value["EUR"]),
        Of("concurrent-queue", () => Hold(new ConcurrentQueue<int>([1, 2])), h => h.Value),
        Of("immutables", () => Hold((ImmutableArray.Create(1), ImmutableList.Create("a"), ImmutableSortedSet.Create(2, 1))), h => h.Value),
        Of("jagged-array", () => Hold<int?[][]>([[1, null], []]), h => h.Value),
        Of("embedding", () => Hold<float[]>([0.1f, -1e-30f, float.MaxValue]), h => h.Value),
        Of("embedding-memory", () => Hold<ReadOnlyMemory<float>>(new[] { 0.1f }), h => h.Value.ToArray()),
        Of("bit-array", () => Hold(new BitArray([true, false])), h => h.Value),
        Of("position", () => Hold((new Vector3(1, 2, 3.5f), Quaternion.Identity)), h => h.Value),
        Of("opening-hours", () => Hold((DayOfWeek.Monday, new TimeOnly(9, 30), (TimeSpan?)null)), h => h.Value),
        Of("skipped-hour", () => Hold(new DateTime(2026, 3, 29, 2, 30, 0, DateTimeKind.Local)), h => h.Value.ToUniversalTime()),
        Of("repeated-hour", () => Hold(new DateTime(2026, 10, 25, 0, 30, 0, DateTimeKind.Utc).ToLocalTime()), h => h.Value.ToUniversalTime()),
        Of("never", () => Hold((DateTime.MaxValue, DateTimeOffset.MaxValue, Timeout.InfiniteTimeSpan)), h => h.Value),
        Of("flags", () => Hold((FileAccess.ReadWrite, (HttpStatusCode)499, 'x')), h => h.Value),
        Of("culture", () => Hold(CultureInfo.InvariantCulture), h => h.Value.Name),
        Of("text-builder", () => Hold(new StringBuilder("log")), h => h.Value),
        Of("odd-text", () => Hold<string[]>(["a\0b", "\uFFFD", "2026-03-01T10:00:00+05:00", "/Date(0)/"]), h => h.Value),
        Of("events", () => Hold<List<Happening>>([new Opened("a"), new Closed(3)]), h => h.Value),
        Of("interface-member", () => Hold<IRule>(new Percent(10)), h => h.Value),
        Of("mixed-values", () => Hold(new Dictionary<string, object> { ["n"] = 3, ["at"] = Noon, ["tags"] = new List<string> { "a" } }), h => h.Value.Values),
        Of("offset-as-object", () => Hold(new Dictionary<string, object> { ["at"] = new DateTimeOffset(Noon) }), h => h.Value.Values),
        Of("typed-date-as-object", () => Hold(new Dictionary<string, object> { ["note"] = "2026-03-01T10:00:00" }), h => h.Value.Values),
        Of("date-as-object", () => Hold(new Dictionary<string, object> { ["born"] = new DateOnly(2000, 1, 2) }), h => h.Value["born"].GetType().Name),
        Of("json-element", () => Hold(JsonElement.Parse("""{"a":1}""")), h => h.Value.ValueKind),
        Of("json-object", () => Hold(new JsonObject { ["a"] = 1 }), h => h.Value.ToJsonString()),
        Of("last-error", () => Hold<Exception>(Thrown()), h => (h.Value.GetType().Name, h.Value.Message)),
        Of("list-and-index", () => new Stock().Put("tea"), s => s.Sell("tea").All[0].Amount),
        Of("current-item", () => new Game().Begin(), g => g.Score().Rounds[0].Amount),
        Of("shared-list", () => new Turns().Begin(), t => t.Join("b").Red.Count),
        Of("tree-with-parents", () => new Category().Add(), c => c.Children[0].Parent == c),
        Of("set-as-collection", () => new Post { Tags = { "a" } }, p => p.Tag("a").Tags.Count),
        Of("sorted-as-dictionary", () => new Ladder { Ranks = { [5] = "e" } }, l => l.Rank(1).Ranks.Keys),
        Of("lazy-list", () => new Notes { Lines = { "call back" } }, n => n.Lines),
        Of("list-without-id", () => new Ledger().Book(5), l => l.Entries),
        Of("checked-on-load", () => new Overdraft { Balance = -5 }, o => o.Balance),
        Of("clamping-setter", () => new Hero { MaxHealth = 500, Health = 400 }, h => (h.Health, h.MaxHealth)),
        Of("notifying", () => new Settings { Theme = "dark" }, s => s.Theme),
        Of("created-id", () => new Visit(), s => s.Id != Guid.Empty),
        Of("required-members", () => new Address { City = "Oslo", Zip = null }, a => a),
        Of("value-object", () => Hold(Mail.Parse("A@example.com")), h => h.Value.Text),
        Of("chain-of-20", () => Revision.Chain(20), r => r.Length()),
        Of("chain-of-300", () => Revision.Chain(300), r => r.Length()),
    ];

    /// <summary>Gets those without. Most of their private fields are no data.</summary>
    public static SurveySample[] Plain { get; } =
    [
        Of("pending-events", () => new Invoice().Pay(), i => i.IsPaid),
        Of("dirty-flag", () => new Draft { Text = "a" }.MarkClean(), d => d.Text),
        Of("index-after-lookup", () => new Roster { Names = ["a"] }.Ask("a"), d => d.Names),
        Of("index-before-lookup", () => new Roster { Names = ["a"] }, d => d.Names),
        Of("pattern-after-use", () => new Route { Pattern = "a+" }.Use(), r => r.Pattern),
        Of("pattern-in-getter", () => new Filter { Pattern = "a+" }.Use(), f => f.Pattern),
        Of("loaded-at", () => new Quote { Amount = 3 }, q => q.Amount),
        Of("stopwatch", () => new Job { Name = "a" }, j => j.Name),
        Of("completion", () => new Command { Name = "a" }, c => c.Name),
        Of("lazy-tags", () => new Article { Tags = { "news" } }, a => a.Tags),
    ];

    public static SurveySample[] All => [.. Marked, .. Plain];

    /// <summary>Says what has become of the value.</summary>
    public async Task<SurveyOutcome> JudgeAsync(Func<Task<object?>> read)
    {
        try
        {
            if (await read() is not { } copy)
            {
                return SurveyOutcome.Refused;
            }

            return Show(See(copy)) == Show(See(Create())) ? SurveyOutcome.Equal : SurveyOutcome.Changed;
        }
        catch (Exception e) when (e is not TimeoutException)
        {
            return SurveyOutcome.Unreadable;
        }
    }

    private static SurveySample Of<T>(string name, Func<T> create, Func<T, object?> see)
        where T : notnull => new(name, typeof(T), () => create(), value => see((T)value));

    private static Holder<T> Hold<T>(T value) => new() { Value = value };

    private static TimeoutException Thrown()
    {
        try
        {
            throw new TimeoutException("no answer");
        }
        catch (TimeoutException e)
        {
            return e;
        }
    }

    private static string Show(object? value) => value switch
    {
        null => "null",
        string text => text,
        DateTime or DateTimeOffset => $"{value:O}",
        ITuple tuple => $"({string.Join(',', Enumerable.Range(0, tuple.Length).Select(i => Show(tuple[i])))})",
        IEnumerable items => $"[{string.Join(',', items.Cast<object?>().Select(Show))}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };
}
