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

/// <summary>Its content is in a private field, of which no attribute speaks.</summary>
internal sealed class WithHidden<T>
{
    private T? _content;

    public WithHidden()
    {
    }

    public WithHidden(T content) => _content = content;

    public string Name { get; set; } = "tea";

    public void Replace(T content) => _content = content;

    public override string ToString() => $"{_content}";
}

/// <summary>Each member begins with something else than the default of its type.</summary>
[GenerateSerializer]
internal sealed class WithInitializers<T>
{
    private static readonly Pair<int, string> Shared = new(1, "shared");

    [Id(0)]
    public int Limit { get; set; } = 3;

    [Id(1)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOpen { get; set; } = true;

    [Id(2)]
    public string? Note { get; private set; } = "none";

    [Id(3)]
    public List<string> Roles { get; } = ["reader"];

    [Id(4)]
    public Dictionary<string, T> ByName { get; set; } = new(StringComparer.OrdinalIgnoreCase);

    [Id(5)]
    public Pair<int, string>? Contact { get; set; } = Shared;

    public WithInitializers<T> With(string? note)
    {
        Note = note;
        return this;
    }
}

/// <summary>A collection with a member of its own.</summary>
[GenerateSerializer]
internal sealed class Page<T> : List<T>
{
    [Id(0)]
    public int Total { get; set; }
}
