using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip;
using Gossip.SiloProgram.Values;
using Xunit;
using static Orleans.Clustering.Gossip.Tests.OrleansCodecTests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A stored value is written by name. It returns whole, or its write is refused.</summary>
public sealed class StoredValueTests
{
    private readonly ValueNode _silo = ValueNode.Silo();
    private readonly ValueNode _worker = ValueNode.Worker();

    public static TheoryData<bool> BothKinds => [false, true];

    [Fact]
    public void Silo_and_worker_write_the_same_bytes_and_they_never_change()
    {
        var value = new Carrying<DateTime>(new(2026, 7, 1, 12, 0, 0, DateTimeKind.Unspecified));

        var stored = _silo.Store(value);

        Assert.Equal(PayloadKind.MessagePack, stored.Kind);
        Assert.Equal(
            "82" + "D90624636C617373" + "BB6361727279696E6760315B53797374656D2E4461746554696D655D" + "A556616C7565" + "C70CFF00000001000000006A450140",
            Convert.ToHexString(stored.Encoded.Span));
        Assert.Equal(stored.Encoded.ToArray(), _worker.Store(value).Encoded.ToArray());
        Assert.Equal(["Value"], ((IDictionary<string, object?>)stored.ReadValue()!).Keys);
    }

    [Theory]
    [InlineData(DateTimeKind.Unspecified)]
    [InlineData(DateTimeKind.Local)]
    [InlineData(DateTimeKind.Utc)]
    public void Time_keeps_its_kind(DateTimeKind kind)
    {
        var noon = new DateTime(2026, 7, 1, 12, 0, 0, kind).AddTicks(9_999_999);

        Assert.Equal(ValueText.Of(noon), ValueText.Of(_worker.Read<DateTime>(_silo.Store(noon))));
        Assert.Equal(ValueText.Of(noon), ValueText.Of(_silo.Read<Carrying<DateTime>>(_worker.Store(new Carrying<DateTime>(noon))).Value));
        Assert.Equal(ValueText.Of(noon), ValueText.Of(_worker.Receive<DateTime>(_silo.Send(noon))));
        Assert.All(new[] { DateTime.MinValue, DateTime.MaxValue }, end => Assert.Equal(end, _silo.Pass(DateTime.SpecifyKind(end, kind))));
    }

    [Theory]
    [MemberData(nameof(BothKinds))]
    public void Derived_object_that_is_read_as_its_base_stays_whole(bool isSilo)
    {
        var node = isSilo ? _silo : _worker;
        var circle = new Circle("red", 2);

        Assert.Equal(circle, node.Read<Shape>(_silo.Store(circle)));
        Assert.Equal([circle, circle], node.Read<List<Shape>>(_worker.Store<Circle[]>([circle, circle])));
        Assert.Equal(circle, _silo.Pass<Shape>(circle));
    }

    [Theory]
    [MemberData(nameof(BothKinds))]
    public void Value_cannot_be_read_as_an_unrelated_type(bool isSilo)
    {
        var node = isSilo ? _silo : _worker;
        var shape = new Shape("red");
        Func<object>[] readings =
        [
            () => node.Read<Paint>(node.Store(shape)),
            () => node.Read<List<Paint>>(node.Store<List<Shape>>([shape])),
            () => node.Read<Dictionary<string, Paint[]>>(node.Store(new Dictionary<string, Shape[]> { ["none"] = [], ["one"] = [shape] })),
            () => node.Read<Carrying<Paint>>(node.Store(new Carrying<Shape>(shape))),
        ];

        Assert.All(readings, static read => Assert.Matches("Shape.*cannot be read as .*Paint", Assert.Throws<PayloadException>(read).Message));
    }

    [Fact]
    public void Value_of_a_class_that_was_renamed_is_read_by_the_names_of_its_members()
    {
        var stored = _silo.Store(new Shape("red")).Encoded.ToArray();
        stored[stored.AsSpan().IndexOf("Shape"u8)] = (byte)'Z';

        Assert.Equal(new Paint("red"), _silo.Read<Paint>(new(PayloadKind.MessagePack, stored)));
    }

    [Fact]
    public void Member_without_an_id_is_kept_and_one_that_is_not_serialized_is_not()
    {
        var stored = _silo.Store(new Login { User = "ann", Password = "hunter2", WithoutId = 7 });

        Assert.Equal(7, _silo.Read<Login>(stored).WithoutId);
        Assert.DoesNotContain("hunter2", TextOf(stored), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(BothKinds))]
    public void Constructor_and_initializer_do_not_change_a_value_again(bool isSilo)
    {
        var order = new Order("a", 5) { IsOpen = false, Note = null };

        Assert.Equal(ValueText.Of(order), ValueText.Of((isSilo ? _silo : _worker).Pass(order)));
    }

    [Theory]
    [MemberData(nameof(BothKinds))]
    public void Type_that_omits_its_defaults_keeps_them(bool isSilo)
    {
        var sparse = new Sparse { Count = 0, Note = null };

        Assert.Equal(sparse, (isSilo ? _silo : _worker).Pass(sparse));
    }

    [Fact]
    public void Set_behind_a_collection_stays_a_set() => Assert.IsType<HashSet<int>>(_silo.Pass(new Carrying<ICollection<int>>(new HashSet<int> { 7 })).Value);

    [Fact]
    public void Object_that_Orleans_does_not_know_is_written_by_name()
    {
        Assert.Equal(new Paint("red"), _silo.Read<Paint>(_silo.Store<object>(new { Color = "red" })));
        Assert.Equal(PayloadKind.MessagePack, _silo.Types.EncodeValue<object>(new { Color = "red" }).Payload.Kind);
    }

    [Fact]
    public void Parsed_JSON_is_stored_and_its_message_is_refused_with_a_remedy()
    {
        var parsed = JsonSerializer.Deserialize<Dictionary<string, object>>("""{ "count": 1 }""")!;

        Assert.Equal(1, Assert.IsType<JsonElement>(_silo.Pass(parsed)["count"]).GetInt32());
        Assert.Contains("Register<Dictionary<String, Object>>(", Assert.Throws<PayloadException>(() => _silo.Send(parsed)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Converter_of_a_type_applies()
    {
        var value = new Carrying<List<Secret>>([new("open-sesame")]);

        Assert.DoesNotContain("open-sesame", TextOf(_silo.Store(value)), StringComparison.Ordinal);
        Assert.Equal(value.Value, _silo.Pass(value).Value);
    }

    [Fact]
    public void Value_that_needs_the_form_of_Orleans_is_refused_if_that_loses_a_member_or_bypasses_a_converter()
    {
        var lossy = new Carrying<(Payment, Login)>((Payment.Sample, new() { WithoutId = 7 }));
        var secret = new Carrying<(Payment, Secret)>((Payment.Sample, new("open-sesame")));

        Assert.Equal(PayloadKind.Orleans, _silo.Store(Payment.Sample).Kind);
        Assert.Contains("Login.WithoutId has no [Id]", Assert.Throws<PayloadException>(() => _silo.Store(lossy)).Message, StringComparison.Ordinal);
        Assert.Contains("DeclareConverterHarmless<Secret>", Assert.Throws<PayloadException>(() => _silo.Store(secret)).Message, StringComparison.Ordinal);
        Assert.Throws<PayloadException>(() => _silo.Store<List<object>>([new Secret("open-sesame")]));

        _silo.Types.DeclareConverterHarmless<Secret>();
        Assert.Equal(secret, _silo.Pass(secret));
    }

    [Theory]
    [MemberData(nameof(BothKinds))]
    public void Converter_of_a_property_needs_the_codec_that_uses_it(bool isSilo)
    {
        var (node, other) = isSilo ? (_silo, ValueNode.Silo()) : (_worker, ValueNode.Worker());
        var card = new Card("open-sesame");
        other.Types.Register<Card>(200, global::Gossip.JsonCodec.Default);

        Assert.Contains("register Card with JsonCodec.Default", Assert.Throws<PayloadException>(() => node.Store(card)).Message, StringComparison.Ordinal);
        Assert.DoesNotContain("open-sesame", TextOf(other.Store(card)) + TextOf(other.Send(card)), StringComparison.Ordinal);
        Assert.Equal(card, other.Pass(card));
    }

    [Fact]
    public void Writing_stops_at_the_limit()
    {
        var prices = new string('x', 100_000);
        var orders = Enumerable.Repeat(new Carrying<string>(prices), 3000).ToList();
        _worker.Types.MessageLimit = new(1 << 20, "MaxMessageSize");
        var before = GC.GetAllocatedBytesForCurrentThread();

        var refusal = Assert.Throws<CoordinationLimitException>(() => _silo.Store(orders));
        Assert.Throws<MessageTooLargeException>(() => _worker.Send(orders));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 << 20); // the whole value has 300 MB
        Assert.Equal(GossipStore.MaxValueSize, refusal.Limit);
        Assert.InRange(_silo.Send(orders).Size, prices.Length, 2 * prices.Length);
    }

    [Fact]
    [global::Gossip.Tests.Slow]
    public void Damage_gives_only_typed_errors()
    {
        var (random, stored) = (new Random(1), _silo.Store(new Document<DateTime, List<Sku>>(default, [new(7)])));
        for (var round = 0; round < 4000; round++)
        {
            var bytes = stored.Encoded.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next();
            Assert.True(Record.Exception(() => _silo.Read<IDocument>(new(stored.Kind, bytes))) is null or PayloadException, Convert.ToHexString(bytes));
        }
    }

    private static string TextOf(MessagePayload payload) => Encoding.Latin1.GetString(payload.Encoded.Span);

    private static string Reverse(string text) => string.Concat(text.Reverse());

    [GenerateSerializer]
    internal sealed class Order(string id, int cents)
    {
        [Id(0)]
        public string Id { get; } = "order-" + id;

        [Id(1)]
        public int Cents { get; private set; } = cents * 100;

        [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOpen { get; set; } = true;

        [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Note { get; set; } = "none";
    }

    internal record Counted
    {
        public int Count { get; set; } = 5;
    }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal sealed record Sparse : Counted
    {
        public string? Note { get; set; } = "none";
    }

    [GenerateSerializer]
    internal sealed record Paint(string Color);

    [GenerateSerializer]
    [JsonConverter(typeof(SecretReverser))]
    internal sealed record Secret(string Text);

    [GenerateSerializer]
    internal sealed record Card([property: JsonConverter(typeof(TextReverser))] string Number);

    /// <summary>Stands for a converter that encrypts.</summary>
    private sealed class SecretReverser : JsonConverter<Secret>
    {
        public override Secret Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(Reverse(reader.GetString()!));

        public override void Write(Utf8JsonWriter writer, Secret value, JsonSerializerOptions options) => writer.WriteStringValue(Reverse(value.Text));
    }

    private sealed class TextReverser : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Reverse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(Reverse(value));
    }
}

#pragma warning disable ORLEANS0004 // the omitted [Id] is the subject
[GenerateSerializer]
internal sealed class Login
{
    [Id(0)]
    public string? User { get; set; }

    [field: NonSerialized]
    public string? Password { get; set; }

    public int WithoutId { get; set; }
}
#pragma warning restore ORLEANS0004
