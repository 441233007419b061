using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.SiloProgram.Values;

internal interface IDocument;

[GenerateSerializer]
internal abstract record Happening;

[GenerateSerializer]
internal sealed record Pair<TFirst, TSecond>(TFirst First, TSecond Second);

[GenerateSerializer]
internal sealed record Document<TFirst, TSecond>(TFirst First, TSecond Second) : IDocument;

[GenerateSerializer]
internal sealed record Sale<TFirst, TSecond>(TFirst First, TSecond Second) : Happening;

[GenerateSerializer]
internal sealed class WithPrivate<T>(T content)
{
    [Id(0)]
    private readonly T _content = content;

    public override string ToString() => $"{_content}";
}

[GenerateSerializer]
internal sealed class WithIgnored<T>
{
    public WithIgnored()
    {
    }

    public WithIgnored(T content) => Content = content;

    [Id(0)]
    public string Name { get; set; } = "tea";

    [Id(1)]
    [JsonIgnore]
    public T? Content { get; set; }
}

[GenerateSerializer]
[JsonConverter(typeof(SkuConverter))]
internal readonly record struct Sku(int Number);

internal sealed class SkuConverter : JsonConverter<Sku>
{
    private const string Label = "SKU-";

    public override Sku Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new(int.Parse(reader.GetString().AsSpan(Label.Length), CultureInfo.InvariantCulture));

    public override void Write(Utf8JsonWriter writer, Sku value, JsonSerializerOptions options) => writer.WriteStringValue($"{Label}{value.Number:D4}");
}

[GenerateSerializer]
[JsonConverter(typeof(CustomerIdConverter))]
internal sealed record CustomerId(Guid Value);

internal sealed class CustomerIdConverter : JsonConverter<CustomerId>
{
    private const string Label = "cus_";

    public override CustomerId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        new(Guid.Parse(reader.GetString().AsSpan(Label.Length)));

    public override void Write(Utf8JsonWriter writer, CustomerId value, JsonSerializerOptions options) => writer.WriteStringValue($"{Label}{value.Value:N}");
}
