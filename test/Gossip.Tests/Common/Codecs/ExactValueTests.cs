using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Long numbers and unions come back equal, or their write is refused.</summary>
public sealed class ExactValueTests
{
    private static readonly MessagePackCodec Codec = MessagePackCodec.Default;

    [Theory]
    [InlineData("1.50")]
    [InlineData("12345678901234567.89")]
    [InlineData("9999999999999.999")]
    [InlineData("1e400")]
    [InlineData("1e-400")]
    [InlineData("NaN")]
    public void Decimal_floating_point_keeps_its_digits(string text)
    {
        Check<Decimal32>();
        Check<Decimal64>();
        Check<Decimal128>();

        void Check<T>()
            where T : INumberBase<T>
        {
            var number = T.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
            Assert.Equal(number.ToString(null, CultureInfo.InvariantCulture), RoundTrip(number).ToString(null, CultureInfo.InvariantCulture));
        }
    }

    [Fact]
    public void Decimal_floating_point_is_also_read_from_a_number()
    {
        Assert.Equal(Decimal64.Parse("0.1", CultureInfo.InvariantCulture), Codec.Deserialize<Decimal64>(Codec.Serialize(0.1)));
        Assert.Equal(Decimal64.Parse("7", CultureInfo.InvariantCulture), Codec.Deserialize<Decimal64>(Codec.Serialize(7)));
    }

    [Fact]
    public void Number_of_a_converter_is_refused_only_if_it_would_be_rounded()
    {
        Assert.Equal(new Money(19.99m), RoundTrip(new Money(19.99m)));
        Assert.Equal(new Ratio(0.1), RoundTrip(new Ratio(0.1)));

        var error = Assert.Throws<PayloadException>(() => Codec.Serialize(new Money(12345678901234567.89m)));
        Assert.Contains("JsonCodec.Default", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Parsed_JSON_keeps_floating_point_numbers() =>
        Assert.Equal(Math.PI, RoundTrip(JsonNode.Parse("[3.14159265358979323846]")!)[0]!.GetValue<double>());

    [Fact]
    public void Union_is_refused_only_if_it_would_not_come_back()
    {
        Assert.Equal(new Cat("Tom"), RoundTrip<Answer>(new Cat("Tom")).Value);
        Assert.Equal(0.5m, RoundTrip<Answer>(0.5m).Value);
        Assert.Equal(new Dog(2), RoundTrip<Pet>(new Dog(2)).Value);

        Assert.Contains("rounded", Assert.Throws<PayloadException>(() => Codec.Serialize<Answer>(1m / 3)).Message, StringComparison.Ordinal);
    }

    private static T RoundTrip<T>(T value) => Codec.Deserialize<T>(Codec.Serialize(value));

    private union Answer(Cat, decimal);

    private union Pet(Cat, Dog);

    private sealed record Cat(string Name);

    private sealed record Dog(int Age);

    [JsonConverter(typeof(MoneyConverter))]
    private sealed record Money(decimal Amount);

    [JsonConverter(typeof(RatioConverter))]
    private sealed record Ratio(double Value);

    private sealed class MoneyConverter : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetDecimal());

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Amount);
    }

    /// <summary>Writes more digits than its number needs.</summary>
    private sealed class RatioConverter : JsonConverter<Ratio>
    {
        public override Ratio Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetDouble());

        public override void Write(Utf8JsonWriter writer, Ratio value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Value.ToString("G17", CultureInfo.InvariantCulture));
    }
}
