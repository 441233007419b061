using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>The value types of the MessagePack format.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The names are those of the specification.")]
public enum MessagePackType
{
    /// <summary>The absence of a value, equivalent to null.</summary>
    Nil,

    /// <summary>True or false.</summary>
    Boolean,

    /// <summary>An integer from <see cref="long.MinValue"/> to <see cref="ulong.MaxValue"/>.</summary>
    Integer,

    /// <summary>A floating-point number (IEEE 754) of 32 or 64 bits.</summary>
    Float,

    /// <summary>A string in UTF-8.</summary>
    String,

    /// <summary>Binary data.</summary>
    Binary,

    /// <summary>A sequence of values.</summary>
    Array,

    /// <summary>Pairs of a key and a value.</summary>
    Map,

    /// <summary>Binary data with a type number. Type -1 is a timestamp.</summary>
    Extension,
}
