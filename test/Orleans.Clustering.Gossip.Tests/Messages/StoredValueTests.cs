using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip;
using Gossip.Codecs;
using Gossip.Coordination;
using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;
using static Orleans.Clustering.Gossip.Tests.OrleansCodecTests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What a silo stores must serve the programs and readers of both 0.4 and 0.5.</summary>
public sealed class StoredValueTests
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private static readonly DateTime Local = new(2026, 7, 1, 0, 30, 0, DateTimeKind.Local);
    private static readonly string LongText = new('a', 20_000);

    private readonly MessageTypeRegistry _silo = new();
    private readonly MessageTypeRegistry _plain = new();
    private StoreFacts _facts;

    public StoredValueTests() => _silo.AddCodec(new OrleansCodec(Services));

    [Fact]
    public void Type_with_one_form_still_warns_and_its_error_names_the_attribute()
    {
        var log = new global::Gossip.Tests.Security.LogLines();
        _silo.Warnings.Logger = log.CreateLogger("Gossip");

        var sent = _silo.Encode(new MarkedPayment(new Secret("4111")) { Total = 5 }).Payload;

        Assert.Equal(1, log.Count("loses Total"));
        Assert.Equal(1, log.Count("does not use the JSON converter"));
        Assert.Contains("[OrleansFormOnly]", Assert.Throws<PayloadException>(() => sent.ReadValue()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Local_time_stays_beside_a_converter_that_is_declared_harmless()
    {
        var log = new global::Gossip.Tests.Security.LogLines();
        _silo.Warnings.Logger = log.CreateLogger("Gossip");
        var value = new Timed<Secret>(new Secret("open"), Local);
        _silo.Encode(value);
        Assert.Equal(1, log.Count(nameof(MessageTypeRegistry.DeclareConverterHarmless)));
        Assert.Equal(DateTimeKind.Utc, Pass(value).At.Kind);

        _silo.DeclareConverterHarmless<Secret>();

        Assert.Equal((value, DateTimeKind.Local), (Pass(value), Pass(value).At.Kind));
    }

    [Fact]
    public void Text_that_a_converter_hides_is_not_stored_in_plain()
    {
        var secret = new Secret("open-sesame");
        var received = MessageHostLink.Unpack(MessageHostLink.Pack(_silo.Encode(new Carrying<Secret>(secret)).Payload)!);

        Assert.All(
            [
                Store(secret),
                Store(new Carrying<Secret>(secret)),
                Store(new Carrying<List<Secret>>([secret])),
                Store(new List<object> { secret }),
                Store(received),
            ],
            static stored => Assert.DoesNotContain("open-sesame", Encoding.Latin1.GetString(stored.Encoded.Span), StringComparison.Ordinal));
        Assert.Equal(secret, Pass(new Carrying<Secret>(secret)).Value);
    }

    [Fact]
    public void Converter_that_hides_nothing_leaves_the_rules_of_Orleans()
    {
        Assert.Equal(DateTimeKind.Local, Pass(new Timed<Secret>(new("anna"), Local)).At.Kind); // reversed, it is the same text, like a typed id
        Assert.Equal(DateTimeKind.Local, Pass(new Timed<GrainId>(GrainId.Create("shop", "7"), Local)).At.Kind);
    }

    [Fact]
    public void Members_without_an_id_outlast_updates()
    {
        var shipped = new Shipped("ana@example.org") { Tenant = "north", Note = "fragile" };
        var point = new Point { X = 1, Y = 2 };
        shipped.OnDeserialized();

        Check(shipped);
        Check(new[] { shipped });
        Check(new HashSet<Shipped> { shipped });
        Check(new Queue<Shipped>([shipped]));
        Check(new List<Point> { point });
        Check(new Dictionary<string, Point> { ["a"] = point });
        Check(new Carrying<Point?>(point));
        Assert.Equal(shipped, Pass(Pass(new Timed<(Shipped, int)>((shipped, 1), Local))).Value.Item1);
        Assert.Contains(shipped, Pass(Pass(new HashSet<Shipped> { shipped })));
        Assert.Equal(point, Pass(Pass(ImmutableList.Create(point)))[0]);

        void Check<T>(T value)
        {
            var ofVersion04 = _plain.EncodeValue(new Timed<T>(value, default)).Payload;
            var updated = Pass(Pass(Read<Timed<T>>(ofVersion04) with { At = Local }));

            Assert.Equal(value, updated.Value);
            Assert.Equal(DateTimeKind.Local, updated.At.Kind);
        }
    }

    [Fact]
    public void Collection_that_a_later_version_of_a_type_adds_is_no_obstacle()
    {
        var bundle = _silo.Encode(new Timed<Point>(new() { Y = 2 }, Local)).Payload.Bundle!;
        byte[] renamed = [.. BitConverter.GetBytes(_silo.NumberOf<Grown>()), .. bundle.Orleans.Span[sizeof(int)..]];

        Assert.Equal(2, Read<Grown>(StoredBundle.Pack(bundle with { Orleans = renamed })).Value.Y);
    }

    [Fact]
    public void Long_texts_are_stored_once_and_keep_both_forms()
    {
        var value = new List<Carrying<string>> { new(LongText), new("short"), new(LongText + "b") };
        var both = _silo.Encode(value).Payload.Bundle!;

        var stored = Store(value);

        Assert.InRange(stored.Size, both.Common.Size, both.Common.Size + 100);
        Assert.Equal(both.Orleans.ToArray(), Read<MessagePayload>(stored).Bundle!.Orleans.ToArray());
        Assert.Equal(value, _plain.Decode<List<Carrying<string>>>(stored));
        Assert.Equal(stored.Encoded.ToArray(), Store(Read<MessagePayload>(stored)).Encoded.ToArray());
    }

    [Fact]
    public void Nearly_full_store_gets_a_second_form_only_where_it_is_needed()
    {
        var small = new Carrying<Dictionary<int, int>>(new() { [1] = 7 });
        var needed = new Timed<string>(LongText, Local);
        Assert.NotNull(Read<MessagePayload>(Store(small)).Bundle);

        _facts = new(StoreFill.High);

        Assert.Equal(_plain.Encode(small).Payload.Encoded.ToArray(), Store(small).Encoded.ToArray());
        Assert.InRange(Store(needed).Size, LongText.Length, LongText.Length + 100);
        Assert.Equal(DateTimeKind.Local, Pass(needed).At.Kind);
    }

    /// <summary>The rows of the table in feature-internals.md, for each fill of the store.</summary>
    [Fact]
    public void Forms_follow_the_table_of_the_manual()
    {
        Assert.Equal("CommonOnly CommonOnly CommonOnly", FormsOf(new HashSet<Guid> { Guid.Empty }));
        Assert.Equal("CommonOnly CommonOnly CommonOnly", FormsOf(new Carrying<Secret>(new("open-sesame"))));
        Assert.Equal("OrleansFirst OrleansFirst OrleansFirst", FormsOf(new Carrying<object>(7)));
        Assert.Equal("OrleansFirst OrleansFirst OrleansFirst", FormsOf(new Noted<object>(7)));
        Assert.Equal("OrleansFirst OrleansFirst OrleansFirst", FormsOf(new Noted<object[]>([7, LongText])));
        Assert.Equal("Whole Whole Whole", FormsOf(new Timed<string>("tea", Local)));
        Assert.Equal("Shared Shared Shared", FormsOf(new Timed<string>(LongText, Local)));
        Assert.Equal("Whole Whole CommonOnly", FormsOf(new Noted<string>("tea")));
        Assert.Equal("Shared Shared CommonOnly", FormsOf(new Noted<string>(LongText[..400])));
        Assert.Equal("Shared Shared Shared", FormsOf(new Noted<string>(LongText)));
        Assert.Equal("Whole CommonOnly CommonOnly", FormsOf(new Carrying<HashSet<Guid>>([])));
        Assert.Equal("Shared Shared Shared", FormsOf(new Carrying<Dictionary<DayOfWeek, string>>(new() { [DayOfWeek.Friday] = LongText })));
        Assert.Equal("Whole CommonOnly CommonOnly", FormsOf(new Carrying<Dictionary<string, int>>(new() { ["tea"] = 7 })));
        Assert.Equal("Shared Shared Shared", FormsOf(new Carrying<string>(LongText)));
    }

    [Fact]
    public void Mark_for_one_form_changes_no_stored_value() => Assert.Equal(new Marked(7), _plain.Decode<Marked>(Store(new Marked(7))));

    [Fact]
    public void Marked_value_that_Orleans_cannot_write_is_sent_as_MessagePack() =>
        Assert.Equal(PayloadKind.MessagePack, _silo.Encode(new MarkedBag(new UnknownToOrleans(1))).Payload.Kind);

    [Fact]
    public void Marked_type_is_sent_in_the_form_of_Orleans_alone()
    {
        var marked = new Marked(7);
        var derived = new MarkedNote(LongText);

        Assert.Equal((PayloadKind.Orleans, true), (_silo.Encode(marked).Payload.Kind, _silo.Encode(marked).Payload.Bundle is null));
        Assert.Equal(marked, _silo.Decode<Marked>(_silo.Encode(marked).Payload));
        Assert.Throws<PayloadException>(() => _plain.Decode<Marked>(_silo.Encode(marked).Payload));
        Assert.Equal(marked, _silo.Decode<Marked>(_plain.Encode(marked).Payload));
        foreach (var payload in new[] { _silo.Encode(derived).Payload, _silo.Encode<UnmarkedBase>(derived).Payload })
        {
            Assert.InRange(payload.Bundle!.Size, LongText.Length, LongText.Length + 300);
            Assert.Equal(derived, _silo.Decode<UnmarkedBase>(payload));
        }
    }

    [Fact]
    public void Running_older_nodes_get_their_layout_however_full_the_store_is()
    {
        Assert.Equal("Whole Whole Whole", FormsOf(new Noted<string>(LongText), StoreReaders.NeedWhole));
        Assert.Equal("Whole Whole Whole", FormsOf(new Carrying<HashSet<int>>([7]), StoreReaders.NeedWhole));
        Assert.Equal("Whole Whole Whole", FormsOf(new Carrying<object>(7), StoreReaders.NeedWhole));
        Assert.Equal("Whole Shared Shared", FormsOf(new Carrying<string>(LongText), StoreReaders.NeedWhole));
        Assert.Equal("OrleansFirst OrleansFirst OrleansFirst", FormsOf(new Noted<object>(7), StoreReaders.NeedOrleansFirst));
    }

    [Fact]
    public void Documents_that_fill_three_quarters_once_leave_the_store_healthy()
    {
        var share = new StoreShare("application", Size: 0, Limit: 200 * LongText.Length);
        for (var i = 0; i < 146; i++)
        {
            _facts = new(StoreFactsCache.FillOf(share, pendingBytes: 0));
            share = share with { Size = share.Size + Store(new Noted<string>(LongText)).Size };
        }

        Assert.False(share.IsNearlyFull, $"{share}");
    }

    [Theory]
    [InlineData(0, 9, (int)StoreFill.Low)]
    [InlineData(49, 40, (int)StoreFill.Low)]
    [InlineData(50, 24, (int)StoreFill.Half)]
    [InlineData(50, 25, (int)StoreFill.High)]
    [InlineData(75, 0, (int)StoreFill.High)]
    public void Writes_under_way_count_towards_the_fill(int size, int pending, int fill) =>
        Assert.Equal((StoreFill)fill, StoreFactsCache.FillOf(new("application", size, 100), pending));

    [Fact]
    public void Value_that_does_not_fit_whole_can_still_be_read_as_its_interface()
    {
        _facts = new(Readers: StoreReaders.NeedWhole);
        var value = new Noted<string>(new('a', 600_000));
        var transaction = new StoreTransaction(new StoredForms(_silo, () => _facts)).Set("key", value);

        Assert.Throws<CoordinationLimitException>(() => transaction.BuildWithBundles());
        var entry = (SetEntry)transaction.BuildWithBundles(isAtLimit: true).Edits[0];
        Assert.Equal(value, Read<INoted>(new(entry.Kind, entry.Value)));
    }

    /// <summary>Version 0.4 decodes the stored bytes as they are.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Silo_of_0_4_reads_what_its_version_stored_in_the_form_of_Orleans(bool isRunning)
    {
        _facts = new(Readers: isRunning ? StoreReaders.NeedOrleansFirst : StoreReaders.ReadAll);
        var audit = Store(new Carrying<List<object>>([7, LongText]));

        Assert.Equal("kept", _silo.Decode<Hidden>(Store(new Hidden { Text = "kept" })).Text);
        Assert.Equal([7, LongText], _silo.Decode<Carrying<List<object>>>(audit).Value);
        Assert.Equal([7, LongText], Read<Carrying<List<object>>>(audit).Value);
        Assert.Equal([7L, LongText], StoreEntry.Create("key", audit, 1, _plain).Read<Carrying<List<object>>>().Value);
        Assert.InRange(audit.Size, LongText.Length, LongText.Length + 100);
        Assert.Equal(PayloadKind.MessagePack, Store(new Carrying<object>("tea")).Kind);
        Assert.Equal(PayloadKind.MessagePack, Store(new Carrying<DateTime>(Local)).Kind);
    }

    [Fact]
    public void Running_node_of_0_5_without_Orleans_gets_MessagePack_first()
    {
        _facts = new(Readers: StoreReaders.NeedWhole);

        Assert.Equal(7L, _plain.Decode<Carrying<object>>(Store(new Carrying<object>(7))).Value);
    }

    [Theory]
    [InlineData((int)ValueForm.Shared, "82D908246F726C65616E73C41E" + "C88C4EC4" + "080412001A002200"
        + "B2010FC40823B0F62220E840210810C401E0" + "A556616C7565B030313233343536373839616263646566")]
    [InlineData((int)ValueForm.OrleansFirst, "23B0F62220E8402130313233343536373839616263646566E0" + "81B1FB72"
        + "080412001A002200" + "B2010EC40881A556616C7565B00810C400" + "19000000D908246F726C65616E73")]
    public void Layouts_keep_their_bytes_and_damage_gives_only_typed_errors(int layout, string golden)
    {
        var value = new Carrying<string>("0123456789abcdef");
        var stored = StoredBundle.Pack(_silo.Encode(value).Payload.Bundle! with { Layout = (ValueForm)layout });
        Assert.Equal(golden, Convert.ToHexString(stored.Encoded.Span));
        Assert.Equal(value, Read<Carrying<string>>(stored));

        var random = new Random(1);
        for (var round = 0; round < 4000; round++)
        {
            var bytes = stored.Encoded.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next();
            var damaged = Store(Read<MessagePayload>(new(stored.Kind, bytes)));
            Assert.True(Record.Exception(() => Read<Carrying<string>>(damaged)) is null or PayloadException, Convert.ToHexString(bytes));
        }
    }

    private MessagePayload Store<T>(T value)
    {
        var transaction = new StoreTransaction(new StoredForms(_silo, () => _facts)).Set("key", value);
        var write = transaction.BundledKey is null ? transaction.Build() : transaction.BuildWithBundles();
        var entry = (SetEntry)write.Edits[0];
        return new(entry.Kind, entry.Value);
    }

    private string FormsOf<T>(T value, StoreReaders readers = StoreReaders.ReadAll) => string.Join(' ', Enum.GetValues<StoreFill>().Select(fill =>
    {
        _facts = new(fill, readers);
        return Read<MessagePayload>(Store(value)).Bundle?.Layout ?? ValueForm.CommonOnly;
    }));

    private T Read<T>(MessagePayload stored) => StoreEntry.Create("key", stored, 1, _silo).Read<T>();

    private T Pass<T>(T value) => Read<T>(Store(value));

    internal interface INoted;

    [GenerateSerializer]
    internal sealed record Noted<T>(T Value) : INoted;

    [GenerateSerializer]
    internal sealed record Timed<T>(T Value, DateTime At);

    [GenerateSerializer]
    internal sealed record Grown(Point Value, DateTime At, ImmutableArray<int> Added);

    [GenerateSerializer]
    [JsonConverter(typeof(Reverser))]
    internal sealed record Secret(string Text);

    [SerializerTransparent]
    internal abstract record Happening
    {
        public string? Tenant { get; set; }
    }

#pragma warning disable ORLEANS0004 // the omitted [Id] is the subject
    [GenerateSerializer]
    [OrleansFormOnly]
    internal sealed record MarkedPayment(Secret Card)
    {
        public int Total { get; init; }
    }

    [GenerateSerializer]
    internal sealed record Shipped(string Address) : Happening, IJsonOnDeserialized
    {
        [NonSerialized]
        private readonly string _domain = Address.Split('@')[1];

        [NonSerialized]
        private int _length;

        public string Note { get; init; } = "none";

        public void OnDeserialized() => _length = Address.Length;

        public override string ToString() => $"{Tenant} {Note} {_domain} {_length}";
    }

    [GenerateSerializer]
    internal record struct Point
    {
        [Id(0)]
        public int X { get; set; }

        public int Y { get; set; }
    }
#pragma warning restore ORLEANS0004

    /// <summary>Stands for a converter that encrypts.</summary>
    private sealed class Reverser : JsonConverter<Secret>
    {
        public override Secret Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(string.Concat(reader.GetString()!.Reverse()));

        public override void Write(Utf8JsonWriter writer, Secret value, JsonSerializerOptions options) =>
            writer.WriteStringValue(string.Concat(value.Text.Reverse()));
    }
}

[GenerateSerializer]
[OrleansFormOnly]
public sealed record Marked(int Number);

[GenerateSerializer]
public record UnmarkedBase;

[GenerateSerializer]
[OrleansFormOnly]
public sealed record MarkedNote(string Text) : UnmarkedBase;

[GenerateSerializer]
[OrleansFormOnly]
public sealed record MarkedBag(object Value);

public sealed record UnknownToOrleans(int Number);
