using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Codecs;
using Newtonsoft.Json;

namespace Orleans.Clustering.Gossip;

/// <summary>Writes the values that Newtonsoft.Json would change, in a form that its own reader returns equal.</summary>
internal sealed partial class LosslessJsonConverter : JsonConverter
{
    private static readonly Type[] StackTypes = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>)];

    private readonly bool _isUntyped;

    private LosslessJsonConverter(bool isUntyped) => _isUntyped = isUntyped;

    /// <summary>For the types that <see cref="CanConvert"/> names.</summary>
    public static LosslessJsonConverter Typed { get; } = new(isUntyped: false);

    /// <summary>For a member or an item that is declared as an object.</summary>
    public static LosslessJsonConverter Untyped { get; } = new(isUntyped: true);

    public override bool CanRead => false;

    /// <summary>The beginnings of the two forms of a time.</summary>
    [GeneratedRegex(@"^(\d{4}-\d\d-\d\dT|/Date\()", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TimeLike { get; }

    public override bool CanConvert(Type objectType) => IsStack(objectType) || ValueLayout.WithoutNullable(objectType) == typeof(decimal);

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        if (_isUntyped)
        {
            WriteUntyped(writer, value, serializer);
        }
        else if (value is decimal number)
        {
            writer.WriteRawValue(number.ToString(CultureInfo.InvariantCulture)); // it would give a whole number a decimal place
        }
        else
        {
            WriteStack(writer, value!, serializer);
        }
    }

    public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) => throw new NotSupportedException();

    private static bool IsStack(Type type) => type.IsGenericType && StackTypes.Contains(type.GetGenericTypeDefinition());

    /// <summary>JSON has one kind each of integer, fraction and text, and its reader takes some texts for times.</summary>
    private static bool NeedsType([NotNullWhen(true)] object? value) => value switch
    {
        string text => TimeLike.IsMatch(text),
        double number => !double.IsFinite(number),
        int or uint or short or ushort or byte or sbyte or ulong or char or float or decimal or Enum => true,
        _ => value is Guid or TimeSpan or DateTimeOffset or Uri,
    };

    /// <summary>The reader pushes the items, so the top one comes last.</summary>
    private static void WriteStack(JsonWriter writer, object stack, JsonSerializer serializer)
    {
        writer.WriteStartArray();
        foreach (var item in Enumerable.Reverse(ValueLayout.ItemsOf(stack)))
        {
            serializer.Serialize(writer, item, ValueLayout.Of(stack.GetType()).Element);
        }

        writer.WriteEndArray();
    }

    /// <summary>A simple value that would return as another type gets its own, as Newtonsoft.Json gives it to bytes.</summary>
    private static void WriteUntyped(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        if (!NeedsType(value))
        {
            serializer.Serialize(writer, value, typeof(object));
            return;
        }

        serializer.SerializationBinder.BindToName(value.GetType(), out var assembly, out var name);
        writer.WriteStartObject();
        writer.WritePropertyName("$type");
        writer.WriteValue(assembly is null ? name : $"{name}, {assembly.Split(',')[0]}");
        writer.WritePropertyName("$value");
        serializer.Serialize(writer, value is decimal number ? number.ToString(CultureInfo.InvariantCulture) : value); // a number would be read as a double
        writer.WriteEndObject();
    }
}
