using System.Text.Json.Serialization;
using Gossip;
using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class OrleansCodecTests
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    private readonly MessageTypeRegistry _silo = new();
    private readonly MessageTypeRegistry _plain = new();

    public OrleansCodecTests() => _silo.AddCodec(new OrleansCodec(Services));

    [Fact]
    public void Simple_values_stay_MessagePack_and_objects_take_the_form_of_Orleans()
    {
        Check(7.5m);
        Check(DateTimeOffset.UnixEpoch);
        Check(DayOfWeek.Friday);
        Check<List<string>>(["tea"]);
        Check<Guid?[]>([Guid.Empty, null]);
        Check(new Plain<int>(7)); // Orleans has no serializer for it
        Assert.Equal(PayloadKind.Orleans, _silo.Encode(new Carrying<string>("tea")).Payload.Kind);
        Assert.Equal(PayloadKind.Orleans, _silo.Encode(new Carrying<string>(new('a', 1_000_000))).Payload.Kind);

        void Check<T>(T value) => Assert.Equal(value, _plain.Decode<T>(_silo.Encode(value).Payload));
    }

    [Fact]
    public void Registered_codec_is_used_and_needs_no_contract()
    {
        var circle = new Circle("red", 2);
        _silo.Register<Circle>(MessageTypeNumber.FromName(typeof(Circle).FullName!), global::Gossip.MessagePackCodec.Default);
        _silo.Register<Shape>(200, global::Gossip.JsonCodec.Default);

        Assert.Equal(circle, _plain.Decode<Circle>(_silo.Encode(circle).Payload));
        Assert.Equal(PayloadKind.Json, _silo.Encode(new Shape("red")).Payload.Kind);
        Assert.Equal(PayloadKind.Json, _silo.EncodeValue(new Shape("red"), ValuePurpose.Stored).Payload.Kind);
    }

    [Fact]
    public void Type_with_a_number_is_read_from_another_programs_class_but_not_from_another_type()
    {
        var renamed = _silo.Encode(new Shape("red")).Payload.Encoded.ToArray();
        renamed[0] ^= 1;
        var reader = ValueNode.Silo().Types;
        reader.Register<Shape>(200);

        Assert.Equal(new Shape("red"), reader.Decode<Shape>(new MessagePayload(PayloadKind.Orleans, renamed)));
        Assert.Throws<PayloadException>(() => reader.Decode<Shape>(_silo.Encode(new Hidden { Text = "red" }).Payload));
        Assert.Throws<PayloadException>(() => _silo.Decode<Shape>(new MessagePayload(PayloadKind.Orleans, renamed)));
    }

    [Fact]
    public void Member_without_an_id_is_in_no_message()
    {
        var sent = _silo.Encode(new Login { User = "ann", Password = "hunter2", WithoutId = 7 }).Payload;

        Assert.Equal((PayloadKind.Orleans, true), (sent.Kind, sent.Bundle is null));
        Assert.True(_silo.Decode<Login>(sent) is { User: "ann", Password: null, WithoutId: 0 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_else_arrives_as_in_a_grain_call(bool isJson)
    {
        _silo.Register<Payment>(200);
        _silo.DefaultCodec = isJson ? global::Gossip.JsonCodec.Default : _silo.DefaultCodec;
        var ring = new Link();
        ring.Next = ring;

        Assert.Equal(Payment.Sample, Pass(Payment.Sample));
        Assert.Equal([Payment.Sample], Pass<List<Payment>>([Payment.Sample]));
        Assert.Equal(Payment.Sample, Pass(new Dictionary<string, object> { ["paid"] = Payment.Sample })["paid"]);
        Assert.Equal([new Shape("red"), 7], Pass<List<object>>([new Shape("red"), 7]));
        Assert.Equal(7, Pass(new Carrying<object>(7)).Value);
        Assert.Equal("secret", Pass(new Hidden { Text = "secret" }).Text);
        Assert.Equal(new Circle("red", 2), Pass<Shape>(new Circle("red", 2)));
        Assert.Equal(PayloadKind.Orleans, _silo.Encode(new Carrying<Exception>(new InvalidOperationException())).Payload.Kind);
        Assert.True(Pass(ring) is var copy && copy.Next == copy);

        T Pass<T>(T value) => _silo.Decode<T>(_silo.EncodeValue(value).Payload);
    }

    [Fact]
    public void Call_that_would_lose_a_member_fails_and_names_it()
    {
        Func<object>[] calls =
        [
            () => _plain.Encode(Payment.Sample),
            () => _plain.EncodeValue<object>(Payment.Sample),
            () => MessagePayload.From(Payment.Sample),
            () => _silo.Encode(new Plain<Payment>(Payment.Sample)),
        ];

        Assert.All(calls, static call => Assert.Matches(@"Payment\.(_amount|Note) would not return equal", Assert.Throws<PayloadException>(call).Message));
    }

    [Fact]
    public void Value_that_0_3_stored_without_its_private_members_is_read()
    {
        var stored = MessagePayload.FromValue(new Dictionary<string, object?> { ["Customer"] = "ann" });

        Assert.Equal(("ann", "ann"), (_silo.Decode<Payment>(stored).Customer, _plain.Decode<Payment>(stored).Customer));
    }

    [Fact]
    public void Payload_that_cannot_be_read_gives_a_typed_error()
    {
        var payload = _silo.Encode(Payment.Sample).Payload;

        Assert.Contains("Register<Payment>(", Assert.Throws<PayloadException>(() => _plain.Decode<Payment>(payload)).Message, StringComparison.Ordinal);
        Assert.Throws<PayloadException>(() => _silo.Decode<Payment>(new MessagePayload(PayloadKind.Orleans, payload.Encoded[..7])));
        Assert.Contains("written as type payment", Assert.Throws<PayloadException>(() => _silo.Decode<Hidden>(payload)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Alias_is_the_name_on_all_nodes()
    {
        Assert.Equal(MessageTypeNumber.FromName("carrying`1[System.String]"), _plain.NumberOf<Carrying<string>>());
        Assert.Equal(MessageTypeNumber.FromName("payment"), _silo.NumberOf<Payment>());
    }

    internal sealed record Plain<T>(T Value);

    [GenerateSerializer]
    internal record Shape([property: Id(0)] string Color);

    [GenerateSerializer(IncludePrimaryConstructorParameters = false)]
    internal sealed record Circle(string Color, [property: Id(0)] int Radius) : Shape(Color);

    [GenerateSerializer]
    internal sealed record Exposed<T>
    {
        [Id(0)]
        private T? _value;

        public T? Value { get => _value; set => _value = value ?? throw new ArgumentNullException(nameof(value)); }
    }

    [GenerateSerializer]
    internal sealed class Hidden
    {
        [Id(0)]
        [JsonIgnore]
        public string? Text { get; set; }
    }

    [GenerateSerializer]
    internal sealed class Link
    {
        [Id(0)]
        public Link? Next { get; set; }
    }
}

[GenerateSerializer]
[Alias("carrying`1")]
public sealed record Carrying<T>([property: Id(0)] T Value);

[GenerateSerializer]
[Alias("payment")]
public sealed record Payment
{
    [Id(0)]
    private decimal _amount;

    public static Payment Sample { get; } = new() { _amount = 12, Customer = "ann", Note = "paid" };

    [Id(1)]
    public string Customer { get; set; } = "";

    [Id(2)]
    internal string? Note { get; set; }

    public override string ToString() => $"{Customer}/{_amount}/{Note}";
}
