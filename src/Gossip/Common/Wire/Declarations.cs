using System.Diagnostics;

namespace Gossip.Wire;

/// <summary>
/// Declares the wire format of a partial type. <c>src/Gossip.Generator</c> adds the static methods <c>Write</c> and <c>TryRead</c> to the type. Its members
/// with <see cref="FieldAttribute"/> or <see cref="InlineAttribute"/> are encoded.
/// </summary>
/// <remarks>
/// The generator uses these hand-written members, if the type has them:
/// <list type="bullet">
/// <item><c>IsWellFormed()</c> refuses a value that was read. If it is static, it takes the key of <see cref="KeyFieldAttribute"/>.</item>
/// <item><c>Encoded</c> holds the cached bytes, which are copied when the message is a field of another.</item>
/// <item><c>TryReadX(bytes, out value)</c> reads the member X. For a repeated member, it takes the collection's builder, and adds one item.</item>
/// <item><c>WriteX(ref writer, field, value)</c> writes the member X.</item>
/// </list>
/// Further parameters of the last two, after <c>bytes</c> or after <c>value</c>, become parameters of the generated methods.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
[Conditional(Symbol)]
internal sealed class WireMessageAttribute : Attribute
{
    /// <summary>Never defined. Only the generator reads the declarations, so they are left out of the assembly.</summary>
    public const string Symbol = "WIRE_DECLARATIONS";

    /// <summary>The fields that are written first. The others follow in ascending order. Digests cover the bytes, so the order must never change.</summary>
    public int[] Order { get; set; } = [];

    /// <summary>Whether unknown fields are kept in the property <c>Unknown</c>, and written last. By default they are skipped.</summary>
    public bool KeepsUnknown { get; set; }

    /// <summary>Whether a message with an unknown field is refused.</summary>
    public bool RefusesUnknown { get; set; }

    /// <summary>Whether the first part of gossip.proto describes the message, so that the generated part leaves it out.</summary>
    public bool IsDescribed { get; set; }
}

/// <summary>Gives a number to a type that derives from a message with <see cref="KindFieldAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
[Conditional(WireMessageAttribute.Symbol)]
internal sealed class WireKindAttribute(int kind) : Attribute
{
    public int Kind => kind;

    /// <summary>The fields that follow those of <see cref="WireMessageAttribute.Order"/>.</summary>
    public int[] Order { get; set; } = [];
}

/// <summary>Encodes the fields of a member as fields of the containing message. A nullable member is null unless its required fields are present.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter)]
[Conditional(WireMessageAttribute.Symbol)]
internal sealed class InlineAttribute : Attribute;

/// <summary>
/// Gives a field number to a member. Zero, false and null are not written. A class that is not nullable must be present. A dictionary refuses a repeated key.
/// Readers skip the field of a property without a setter.
/// </summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter)]
[Conditional(WireMessageAttribute.Symbol)]
internal class FieldAttribute(int number) : Attribute
{
    public int Number => number;

    /// <summary>The highest number or length, in the field's last occurrence. A <c>long</c> or a time is at most <see cref="long.MaxValue"/>.</summary>
    public long Max { get; set; }

    /// <summary>The greatest length of text or bytes, in each occurrence of the field.</summary>
    public int MaxBytes { get; set; }

    /// <summary>The greatest number of items. It is checked before each item is read.</summary>
    public int MaxCount { get; set; }

    /// <summary>The value of a number that is absent.</summary>
    public int Default { get; set; }

    /// <summary>Encodes a node's instance as two fields: its id in this one, and its generation in the field with the given number.</summary>
    public int Generation { get; set; }

    /// <summary>Whether a <c>long</c> may be negative.</summary>
    public bool IsSigned { get; set; }

    /// <summary>Whether a number is always written, as 8 bytes.</summary>
    public bool IsFixed { get; set; }

    /// <summary>Whether an empty value is left out. Optional bytes of another wire type count as empty.</summary>
    public bool IsOptional { get; set; }

    /// <summary>Whether bytes may be a slice of what is read. See <see cref="SharedBytes"/>.</summary>
    public bool MayShare { get; set; }

    /// <summary>Whether bytes of another wire type are skipped like an unknown field. By default they are malformed.</summary>
    public bool SkipsOtherTypes { get; set; }

    /// <summary>Whether an empty or absent value is refused.</summary>
    public bool IsRequired { get; set; }

    /// <summary>Whether text may be invalid UTF-8; see <see cref="WireReader.ReadExact"/>.</summary>
    public bool AllowsInvalidText { get; set; }

    /// <summary>Another member. The field is written only if that member is neither null nor false.</summary>
    public string? When { get; set; }

    /// <summary>The type in gossip.proto, if hand-written methods encode the member as another type.</summary>
    public string? Schema { get; set; }
}

/// <summary>A field that belongs to no member.</summary>
internal abstract class UnboundFieldAttribute(int number, Type type) : FieldAttribute(number)
{
    public Type Type => type;

    /// <summary>The name in gossip.proto.</summary>
    public string? Name { get; set; }
}

/// <summary>The field that holds the <see cref="WireKindAttribute"/> of an abstract message. A reader checks the fields of all kinds in any message.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class KindFieldAttribute(int number, Type type) : UnboundFieldAttribute(number, type);

/// <summary>The field that holds the message's key in a collection of pairs. The generated methods take the key as a parameter.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class KeyFieldAttribute(int number, Type type) : UnboundFieldAttribute(number, type);

/// <summary>A field of a related message, which readers check and then drop. All library versions must accept and refuse the same bytes.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, AllowMultiple = true, Inherited = false)]
internal sealed class IgnoredFieldAttribute(int number, Type type) : UnboundFieldAttribute(number, type);
