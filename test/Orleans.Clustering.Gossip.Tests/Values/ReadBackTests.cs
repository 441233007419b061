using System.Drawing;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip;
using Gossip.SiloProgram.Values;
using Xunit;
using JsonCodec = Gossip.JsonCodec;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What is written by name is read back. A value is kept if some form holds it, and otherwise refused with a remedy that works.</summary>
public sealed class ReadBackTests
{
    private readonly ValueNode _worker = ValueNode.Worker();
    private readonly ValueNode _silo = ValueNode.Silo();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Private_balance_is_refused_until_it_is_included_or_ignored(bool isJson)
    {
        _worker.Types.DefaultCodec = _silo.Types.DefaultCodec = isJson ? JsonCodec.Default : _worker.Types.DefaultCodec;
        var hidden = new WithHidden<decimal>(50);
        Func<object>[] writes =
        [
            () => _worker.Store(hidden), () => _worker.Send(hidden), () => _silo.Store(hidden), () => _silo.Send(hidden),
            () => _worker.Store<object>(hidden), () => _worker.Store(new Dictionary<int, WithHidden<decimal>[]> { [1] = [new(), hidden] }),
            () => MessagePayload.From(hidden), () => global::Gossip.MessagePackCodec.Default.Serialize(hidden),
        ];

        var errors = writes.Select(static write => Assert.Throws<PayloadException>(write).Message);
        Assert.All(errors, static error => Assert.Matches(@"^WithHidden\._content [^\[]*\[NonSerialized\].*\[JsonInclude\]", error));
        Assert.Equal("50", _worker.Pass(new Included().Deposit(50)).ToString());
    }

    [Fact]
    public void Value_whose_constructor_would_fail_in_a_reader_is_refused()
    {
        Assert.Throws<PayloadException>(() => _worker.Store(new Carrying<CheckedId>(default)));
        Assert.Throws<PayloadException>(() => _worker.Store(new OtherParameter("tea")));
        Assert.Equal(new CheckedId("a"), _worker.Pass(new Carrying<CheckedId>(new("a"))).Value);
    }

    [Fact]
    public void Items_without_an_order_are_matched_by_their_content()
    {
        var items = Enumerable.Range(0, 2000).Select(static number => new Numbered { Number = number }).ToList();
        var comparisons = 0;
        var comparison = new global::Gossip.Codecs.CopyComparison(new() { IsConverted = _ => ++comparisons < 0 }); // asked for each pair that differs

        Assert.Null(comparison.Compare(items.ToHashSet(), items.Select(Copy).Reverse().ToHashSet(), typeof(HashSet<Numbered>)));
        Assert.InRange(comparisons, 1, 10 * items.Count);

        static Numbered Copy(Numbered item) => new() { Number = item.Number };
    }

    [Fact]
    public void Plain_value_is_not_read_back_and_another_one_is()
    {
        List<Counted> plain = [new("tea", 2)];
        var before = Counted.Created.Value;

        _worker.Store(plain);
        _worker.Send(plain);
        Assert.Equal(before, Counted.Created.Value);

        _worker.Store(new Carrying<(List<Counted>, object)>((plain, 7)));
        Assert.Equal(before + 1, Counted.Created.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Constructor_that_changes_its_argument_is_noticed_after_values_that_hide_it(bool isJson)
    {
        _worker.Types.DefaultCodec = isJson ? JsonCodec.Default : _worker.Types.DefaultCodec;
        var unsorted = new Sorted([1, 2]);
        _worker.Send(new Sorted(null));
        _worker.Send(unsorted);
        _worker.Send(new Price(0));
        unsorted.Items!.Add(0);

        Assert.Throws<PayloadException>(() => _worker.Send(unsorted));
        Assert.True(Record.Exception(() => Assert.Equal(500, _worker.Receive<Price>(_worker.Send(new Price(5))).Cents)) is null or PayloadException);
    }

    [Fact]
    public void Whole_number_in_an_object_keeps_its_type()
    {
        object[] numbers = [7, -100_000, int.MinValue, 7L, -100_000L, 100_000L, long.MinValue, 7U, (short)-7, (ushort)7, (byte)200, (sbyte)-7, ulong.MaxValue];

        Assert.Equal(numbers, _worker.Pass(numbers));
        Assert.Equal([7L, -100_000L], _worker.Read<object[]>(MessagePayload.FromValue((int[])[7, -100_000])));
        Assert.Equal([7L, -100_000L], ((List<object?>)_worker.Store(numbers).ReadValue()!).Take(2));
    }

    [Fact]
    public void Long_numbers_are_kept_in_a_form_that_the_last_release_reads()
    {
        var json = new Carrying<JsonElement>(JsonElement.Parse("[123456789012345678901234,1.000000000000000001]"));
        var modulus = new Carrying<BigInteger>(BigInteger.Pow(2, 4095));

        Assert.Equal((PayloadKind.Json, PayloadKind.Orleans), (_worker.Store(json).Kind, _silo.Store(modulus).Kind));
        Assert.Equal(json.Value.GetRawText(), _worker.Pass(json).Value.GetRawText());
        Assert.Equal(json.Value.GetRawText(), _worker.Receive<Carrying<JsonElement>>(_worker.Send(json)).Value.GetRawText());
        Assert.Equal((modulus, modulus), (_worker.Pass(modulus), _silo.Pass(modulus)));
        Assert.Equal("1.10", $"{_worker.Pass(new Amount(1.10m)).Value:G}".Replace(',', '.'));
    }

    [Fact]
    public void Value_that_is_stored_as_JSON_still_names_its_class()
    {
        var stored = _worker.Store(new Quote("eth", new(1.10m)));

        Assert.Equal(PayloadKind.Json, stored.Kind);
        Assert.IsType<Quote>(_worker.Read<Note>(stored));
        Assert.Throws<PayloadException>(() => _worker.Read<Counted>(stored));
    }

    [Fact]
    public void Comparer_returns_if_the_initializer_has_it_and_is_otherwise_refused_or_accepted_by_a_registration()
    {
        var initialized = new WithInitializers<int> { ByName = { ["Ann"] = 1 } };
        var other = new Carrying<Dictionary<string, int>>(new(StringComparer.OrdinalIgnoreCase) { ["Ann"] = 1 });

        Assert.True(_worker.Pass(initialized).ByName.ContainsKey("ann"));
        Assert.False(_worker.Pass(new WithInitializers<int> { ByName = new(StringComparer.Ordinal) { ["Ann"] = 1 } }).ByName.ContainsKey("ann"));
        Assert.Equal(PayloadKind.Orleans, _silo.Store(initialized).Kind);
        Assert.Matches("comparer.*Register<", Assert.Throws<PayloadException>(() => _worker.Store(other)).Message);

        _worker.Types.Register<Carrying<Dictionary<string, int>>>(200, global::Gossip.MessagePackCodec.Default);
        Assert.Equal(1, _worker.Pass(other).Value["Ann"]);
    }

    [Fact]
    public void Type_of_another_assembly_is_refused_with_a_registration_that_works()
    {
        var red = new Carrying<Color>(Color.FromArgb(1, 2, 3));
        var error = Assert.Throws<PayloadException>(() => _worker.Store(red)).Message;
        JsonSerializerOptions json = new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver(), Converters = { new ColorConverter() } };

        _worker.Types.Register(200, json.GetTypeInfo<Carrying<Color>>(), JsonCodec.Default);

        Assert.Matches(@"^Carrying\.Value [^\[]*converter for Color.*GetTypeInfo<Carrying<Color>>\(\), JsonCodec\.Default", error);
        Assert.Equal(red, _worker.Pass(red));
        Assert.Contains(
            "RegisterProtobuf<Value>", Assert.Throws<PayloadException>(() => _worker.Store(Google.Protobuf.WellKnownTypes.Value.ForNumber(5))).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Unions_and_closed_types_need_no_attribute(bool isSilo)
    {
        var node = isSilo ? _silo : _worker;

        Check<Outcome>(new Won(3));
        Check<Outcome>(new Drawn(3));
        Check<Outcome>(new Forfeited());
        Check<Outcome>("7");
        Check<Outcome>(7);
        Check(new Carrying<Notice>(new Kick("ann")));
        Check<Notice>(new Kick("ann"));

        void Check<T>(T value)
        {
            Assert.Equal(value, node.Pass(value));
            Assert.Equal(value, node.Receive<T>(node.Send(value)));
        }
    }

    [Fact]
    public void Case_is_renamed_under_its_old_name()
    {
        var stored = _worker.Store<Outcome>(new Won(3));

        Assert.Equal(new Victory(3), _worker.Read<LaterOutcome>(stored).Value);
        Assert.Contains("[JsonDerivedType(", Assert.Throws<PayloadException>(() => _worker.Read<LaterOutcome>(_worker.Store<Outcome>(new Drawn(3)))).Message);
    }

    [Fact]
    public void Closed_type_with_the_attributes_of_Orleans_keeps_that_form() =>
        Assert.Equal(PayloadKind.Orleans, _silo.Store(new Carrying<Order>(new Buy(2))).Kind);

    internal union Amount(decimal, bool);

    internal union Outcome(Won, Drawn, Forfeited, int, string);

    internal union LaterOutcome(Victory, Forfeited);

    internal sealed record Won(int Points);

    [JsonDerivedType(typeof(Victory), "Won")]
    internal sealed record Victory(int Points);

    internal sealed record Drawn(int Points);

    internal sealed record Forfeited;

    internal closed record Notice;

    internal sealed record Kick(string Player) : Notice;

    [GenerateSerializer]
    internal closed record Order;

    [GenerateSerializer]
    internal sealed record Buy(int Count) : Order;

    internal record Note(string Text);

    internal sealed record Quote(string Text, Amount Price) : Note(Text);

    internal sealed record Sorted(List<int>? Items)
    {
        public List<int>? Items { get; } = Items?.Order().ToList();
    }

    internal sealed record Price(int Cents)
    {
        public int Cents { get; } = Cents * 100;
    }

    internal sealed class Counted
    {
        public Counted(string name, int count)
        {
            (Name, Count) = (name, count);
            Created.Value++;
        }

        public static ThreadLocal<int> Created { get; } = new();

        public string Name { get; }

        public int Count { get; }
    }

    internal sealed class Included
    {
        [JsonInclude]
        private int _balance;

        [JsonIgnore]
        private int _deposits;

        public Included Deposit(int amount)
        {
            (_balance, _deposits) = (_balance + amount, _deposits + 1);
            return this;
        }

        public override string ToString() => $"{_balance}";
    }

    private sealed class ColorConverter : JsonConverter<Color>
    {
        public override Color Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Color.FromArgb(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Color value, JsonSerializerOptions options) => writer.WriteNumberValue(value.ToArgb());
    }
}

internal readonly record struct CheckedId
{
    [JsonConstructor]
    public CheckedId(string value) => Value = value ?? throw new ArgumentNullException(nameof(value));

    public string Value { get; }
}

internal sealed class OtherParameter(string initial)
{
    public string Name { get; set; } = initial ?? throw new ArgumentNullException(nameof(initial));
}

internal sealed class Numbered
{
    public int Number { get; set; }
}
