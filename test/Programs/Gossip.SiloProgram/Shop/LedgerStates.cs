using System.Diagnostics.CodeAnalysis;
using Newtonsoft.Json;

namespace Gossip.SiloProgram.Shop;

[GenerateSerializer]
[Alias("total")]
internal sealed class Total
{
    [Id(0)]
    public int Count { get; set; }
}

/// <summary>Orleans stores state as JSON, which needs no attribute. A migration needs Orleans' own serializer.</summary>
internal sealed class JsonTotal
{
    public int Count { get; set; }
}

/// <summary>The storage keeps the field, and Orleans' own serializer drops it.</summary>
[GenerateSerializer]
[Alias("private-total")]
[SuppressMessage("Usage", "ORLEANS0004", Justification = "The field without an id is the subject of the test.")]
internal sealed class PrivateTotal
{
    [JsonProperty(nameof(Total.Count))]
    private int _count;

    [Id(0)]
    public string? Owner { get; set; }

    public void Add() => _count++;
}

[GenerateSerializer]
[Alias("book")]
internal sealed class Book
{
    [Id(0)]
    public PrivateTotal Total { get; set; } = new();
}

/// <summary>All declared types survive Orleans' serializer. Only the actual value has a private member.</summary>
[GenerateSerializer]
[Alias("binder")]
internal sealed class Binder
{
    [Id(0)]
    public Sheet? Sheet { get; set; }

    public void Add()
    {
        Sheet ??= new PrivateSheet();
        ((PrivateSheet)Sheet).Add();
    }
}

[GenerateSerializer]
[Alias("sheet")]
internal class Sheet;

[GenerateSerializer]
[Alias("private-sheet")]
[SuppressMessage("Usage", "ORLEANS0004", Justification = "The field without an id is the subject of the test.")]
internal sealed class PrivateSheet : Sheet
{
    [JsonProperty(nameof(Total.Count))]
    private int _count;

    [Id(0)]
    public string? Owner { get; set; }

    public void Add() => _count++;
}
