using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Gossip.Codecs;
using Newtonsoft.Json;

namespace Orleans.Clustering.Gossip;

/// <summary>Writes the values that Newtonsoft.Json would change, in a form that its own reader returns equal.</summary>
internal sealed class ExactWriter : JsonConverter
{
    private static readonly Type[] StackTypes = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>)];

    private readonly bool _isUntyped;

    private ExactWriter(bool isUntyped) => _isUntyped = isUntyped;

    /// <summary>For the types that <see cref="CanConvert"/> names.</summary>
    public static ExactWriter Typed { get; } = new(isUntyped: false);

    /// <summary>For a member or an item that is declared as an object.</summary>
    public static ExactWriter Untyped { get; } = new(isUntyped: true);

    public override bool CanRead => false;

    public override bool CanConvert(Type objectType) =>
        objectType == typeof(decimal) || objectType == typeof(decimal?)
            || (objectType.IsGenericType && StackTypes.Contains(objectType.GetGenericTypeDefinition()));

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

    /// <summary>JSON has one kind each of integer, fraction and text. Another simple value gets its type, as Newtonsoft.Json gives it to bytes.</summary>
    private static void WriteUntyped(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        if (value is not (int or uint or short or ushort or byte or sbyte or ulong or char or float or decimal or Guid or TimeSpan or Enum))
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
