using Microsoft.CodeAnalysis;

namespace Gossip.Generator;

/// <summary>How one value is encoded. <see cref="Custom"/> values have hand-written methods.</summary>
internal enum Shape
{
    Number,
    Flag,
    Id,
    Guid,
    Instance,
    Endpoint,
    Text,
    Bytes,
    Headers,
    Message,
    Custom,
}

/// <summary>The collection of a repeated field.</summary>
internal enum Repetition
{
    None,
    Array,
    Dictionary,
    Sequence,
}

/// <summary>One numbered field of a message, as its attribute declares it.</summary>
internal sealed class Field
{
    private readonly AttributeData _attribute;

    public Field(AttributeData attribute, string name, ITypeSymbol type, INamedTypeSymbol owner, int depth)
    {
        _attribute = attribute;
        Name = name;
        Type = type;
        Item = type;
        Reader = owner.GetMembers("TryRead" + name).OfType<IMethodSymbol>().FirstOrDefault();
        Writer = owner.GetMembers("Write" + name).OfType<IMethodSymbol>().FirstOrDefault();
        Repetition = type.Name switch
        {
            "ImmutableArray" => Repetition.Array,
            "ImmutableSortedDictionary" => Repetition.Dictionary,
            "IEnumerable" or "IReadOnlyCollection" => Repetition.Sequence,
            _ => Repetition.None,
        };
        if (Repetition != Repetition.None)
        {
            var items = ((INamedTypeSymbol)type).TypeArguments;
            var pair = items[0] is INamedTypeSymbol { Name: "KeyValuePair" or "ValueTuple" } keyed ? keyed.TypeArguments : items;
            Key = pair.Length == 2 ? pair[0] : null;
            Item = pair.Length == 2 ? pair[1] : pair[0];
        }

        if (Reader is not null)
        {
            Shape = Shape.Custom;
        }
        else if (Item.Attribute("WireMessage") is not null)
        {
            Nested = new Message((INamedTypeSymbol)Item, depth + 1);
            Shape = Shape.Message;
        }
        else
        {
            Shape = ShapeOf(Item);
        }

        if (Repetition != Repetition.None && Shape is not (Shape.Message or Shape.Custom or Shape.Id or Shape.Instance) && Item.Name != nameof(Int64))
        {
            throw new NotSupportedException($"{name} repeats {Item.Name}. Only messages and Int64 can be repeated.");
        }
    }

    public int Number => (int)_attribute.ConstructorArguments[0].Value!;

    public string Name { get; }

    public ITypeSymbol Type { get; }

    /// <summary>The type of one occurrence, without its key.</summary>
    public ITypeSymbol Item { get; }

    /// <summary>The type of the keys, if the items are pairs.</summary>
    public ITypeSymbol? Key { get; }

    public Shape Shape { get; }

    public Repetition Repetition { get; }

    public Message? Nested { get; }

    public IMethodSymbol? Reader { get; }

    public IMethodSymbol? Writer { get; }

    /// <summary>The expression from which a writer takes the value.</summary>
    public string Source { get; set; } = "";

    /// <summary>The condition on which the field is written, if any.</summary>
    public string? Guard { get; set; }

    /// <summary>The default value of the field or its parameter. It is the value of a number that is absent.</summary>
    public object? Default { get; set; }

    /// <summary>Whether the property has no setter, so that readers skip the field.</summary>
    public bool IsWriteOnly { get; set; }

    /// <summary>The reader's variable for the field.</summary>
    public string Slot => $"field{Number}";

    /// <summary>The number of a second field, if an instance is encoded as its id and its generation.</summary>
    public int? Generation => _attribute.Option("Generation") as int?;

    public string? When => _attribute.Option("When") as string;

    public string? Schema => _attribute.Option("Schema") as string;

    public int? MaxBytes => _attribute.Option("MaxBytes") as int?;

    public int? MaxCount => _attribute.Option("MaxCount") as int?;

    /// <summary>The highest number, or the greatest length of bytes. Null if there is no limit.</summary>
    public long? Max => _attribute.Option("Max") as long?
        ?? (Item.Name is nameof(Int64) or nameof(TimeSpan) && Repetition == Repetition.None && !Is("IsSigned") ? long.MaxValue : null);

    /// <summary>Whether a number is read as 64 bits.</summary>
    public bool IsWide => Max is not null || Item.Name is nameof(Int64) or nameof(UInt64) or nameof(TimeSpan)
        || Item is INamedTypeSymbol { EnumUnderlyingType.Name: nameof(UInt64) };

    public bool IsNullable => Type.NullableAnnotation == NullableAnnotation.Annotated;

    /// <summary>Whether a message without the field is refused.</summary>
    public bool IsRequired => Is("IsRequired") || (IsObject && !IsNullable);

    /// <summary>Whether the value is one instance of a class, which is null if the field is absent.</summary>
    public bool IsObject => Shape is Shape.Message or Shape.Custom && Repetition == Repetition.None && Type.IsReferenceType;

    /// <summary>The parameters that the caller supplies for hand-written readers, in this field or below it.</summary>
    public IEnumerable<IParameterSymbol> Context => Reader?.Parameters.Skip(1).Take(Reader.Parameters.Length - 2) ?? Nested?.Context ?? [];

    /// <summary>All that a reader depends on. Fields with one number must agree in it, because the kinds of a message share one reader.</summary>
    public string Signature =>
        string.Join(" ", Type.FullName(), Max, MaxBytes, MaxCount, Default, Generation, Reader, IsWriteOnly, Is("AllowsInvalidText"), Is("SkipsOtherTypes"));

    public bool Is(string option) => _attribute.Option(option) is true;

    private Shape ShapeOf(ITypeSymbol type) => type.Name switch
    {
        nameof(Int32) or nameof(Int64) or nameof(UInt64) or nameof(TimeSpan) => Shape.Number,
        nameof(Boolean) => Shape.Flag,
        "NodeId" => Shape.Id,
        nameof(Guid) => Shape.Guid,
        "NodeInstance" => Shape.Instance,
        "NodeEndpoint" => Shape.Endpoint,
        "MessageHeaders" => Shape.Headers,
        nameof(String) => MaxBytes is not null ? Shape.Text : throw new NotSupportedException($"the text {Name} needs MaxBytes."),
        "ReadOnlyMemory" or "ReadOnlySpan" => Shape.Bytes,
        _ when type.TypeKind == TypeKind.Enum => Shape.Number,
        _ => throw new NotSupportedException($"{Name} has the type {type.Name}. Mark that type with [WireMessage], or add TryRead{Name} and Write{Name}."),
    };
}
