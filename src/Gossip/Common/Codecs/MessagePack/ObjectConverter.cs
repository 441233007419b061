using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Gossip.Primitives;

namespace Gossip.Codecs;

/// <summary>
/// Converts objects to and from maps keyed by property name. Unknown names are skipped. Missing properties keep the value that the constructor gives them.
/// </summary>
internal sealed class ObjectConverter : MessagePackConverter
{
    private readonly JsonTypeInfo _info;
    private readonly MessagePackContracts _contracts;
    private readonly byte[]? _encodedClass; // null unless the type is the application's
    private readonly ObjectProperty[] _serializedProperties;
    private readonly ObjectProperty[] _deserializedProperties;
    private readonly bool _writesAllProperties; // whether every object is written with all properties
    private readonly Func<object>? _create;
    private readonly ConstructorInvoker? _constructor;
    private readonly object?[] _defaults = [];

    private readonly byte[] _encodedDiscriminator = []; // the encoded key and value of the type discriminator; empty if there is none

    /// <summary>Creates the converter of a type.</summary>
    /// <param name="info">The JSON metadata that describes the type's members.</param>
    /// <param name="contracts">Gets the converters of the properties.</param>
    /// <param name="discriminator">
    /// The key and the value (a string or a number) of the type discriminator, for a derived type in a polymorphic hierarchy; otherwise null.
    /// </param>
    public ObjectConverter(JsonTypeInfo info, MessagePackContracts contracts, (string Key, object Name)? discriminator = null)
    {
        Type = info.Type;
        _info = info;
        _contracts = contracts;
        _encodedClass = ApplicationTypes.IsClass(Type) ? StoredClass.Encode(Type) : null;
        if (discriminator is { } pair)
        {
            _encodedDiscriminator = EncodeDiscriminator(pair.Key, pair.Name);
        }

        ObjectProperty[] properties = [.. info.Properties.Select(property => new ObjectProperty(property, contracts))];
        _serializedProperties = [.. properties.Where(static property => property.CanSerialize)];
        _deserializedProperties = [.. properties.Where(static property => property.CanDeserialize)];
        _writesAllProperties = !Array.Exists(_serializedProperties, static property => property.IsOptional);
        _create = info.CreateObject;
        if (_create is null && info is { ConstructorAttributeProvider: null, Type.IsValueType: true })
        {
            _create = () => CreateUninitialized(info.Type); // source-generated contracts have no constructor for a structure that declares none
        }

        if (_create is null && info.ConstructorAttributeProvider is ConstructorInfo constructor)
        {
            _constructor = ConstructorInvoker.Create(constructor);
            _defaults = [.. constructor.GetParameters().Select(DefaultOf)];
        }
    }

    internal override Type Type { get; }

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        PayloadContracts.ThrowIfDerived(Type, value);
        _info.OnSerializing?.Invoke(value);
        writer.Enter();
        if (_writesAllProperties)
        {
            WriteHeader(ref writer, _serializedProperties.Length);
            foreach (var property in _serializedProperties)
            {
                property.Write(ref writer, property.Get(value));
            }
        }
        else
        {
            WriteFilteredProperties(ref writer, value);
        }

        writer.Leave();
        _info.OnSerialized?.Invoke(value);
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        if (!reader.HasMetObject && _encodedClass is not null)
        {
            MeetFirstObject(ref reader);
        }

        if (reader.DerivedClass is { } derived && derived.Declared == this && derived.Depth == reader.Inner.Depth)
        {
            return derived.Actual.ReadObject(ref reader);
        }

        var start = reader;
        var found = 0;
        reader.Enter();
        object instance;
        if (_create is not null)
        {
            instance = ReadInto(_create(), ref reader, ref found);
        }
        else
        {
            var constructor = _constructor ?? throw MessagePackContracts.Unsupported(Type, "its contract has no constructor");
            instance = ReadWithConstructor(constructor, ref reader, ref found);
        }

        if (found < _deserializedProperties.Length && reader.Options.HasFlag(EncodingOptions.Stored))
        {
            ThrowIfRenamed(start);
        }

        reader.Leave();
        _info.OnDeserialized?.Invoke(instance);
        return instance;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A structure needs no constructor.")]
    private static object CreateUninitialized(Type type) => RuntimeHelpers.GetUninitializedObject(type);

    /// <summary>
    /// Gets the default value of a parameter. For a nullable enumeration, reflection returns a number, which the constructor would not accept.
    /// </summary>
    private static object? DefaultOf(ParameterInfo parameter)
    {
        if (!parameter.HasDefaultValue || parameter.DefaultValue is not { } value)
        {
            return null;
        }

        return Nullable.GetUnderlyingType(parameter.ParameterType) is { IsEnum: true } type ? Enum.ToObject(type, value) : value;
    }

    private static ulong BitOf(int parameter) => parameter < 64 ? 1UL << parameter : 0;

    private static byte[] EncodeDiscriminator(string key, object value)
    {
        var encoded = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(encoded);
        writer.WriteString(key);
        if (value is int number)
        {
            writer.WriteInteger(number);
        }
        else
        {
            writer.WriteString((string)value);
        }

        writer.Flush();
        return encoded.WrittenSpan.ToArray();
    }

    /// <summary>
    /// A member that was added, or one that was removed, is a usual change. Both at once, where the new one is required, mean that a value is lost.
    /// </summary>
    private void ThrowIfRenamed(MessagePackReader start)
    {
        var missing = Array.FindAll(_deserializedProperties, static property => property.IsRequired).ToList();
        string? unknown = null;
        for (var left = start.ReadMapHeader(); left > 0 && missing.Count > 0 && start.IsString; left--, start.Skip())
        {
            var name = start.ReadUtf8().ToArray();
            var known = _serializedProperties.Concat(_deserializedProperties).FirstOrDefault(property => property.HasName(name));
            missing.RemoveAll(property => property == known || (known?.Member is { } member && property.Member == member));
            unknown ??= known is null && name is not [(byte)'$', ..] ? Encoding.UTF8.GetString(name) : null;
        }

        if (missing is [var lost, ..] && unknown is not null)
        {
            throw new PayloadException($"The stored {Type.Name} has '{UntrustedText.Clean(unknown)}', and lacks '{lost.Member}'. "
                + "If that member was renamed, give it its stored name with [JsonPropertyName]. If it is new, make it optional.");
        }
    }

    private void MeetFirstObject(ref MessagePackReader reader)
    {
        reader.HasMetObject = true;
        if (reader.PeekOtherClass(_encodedClass) is { } name && ApplicationTypes.FindDerived(Type, name) is { } derived)
        {
            reader.DerivedClass = new(this, _contracts.GetConverter(derived), reader.Inner.Depth);
        }
    }

    private void WriteHeader(ref MessagePackWriter writer, int count)
    {
        var namesClass = writer.Options.HasFlag(EncodingOptions.NamesClass) && _encodedClass is not null;
        writer.WriteMapHeader(count + (namesClass ? 1 : 0) + (_encodedDiscriminator.Length == 0 ? 0 : 1));
        if (namesClass)
        {
            writer.WriteRaw(_encodedClass);
            writer.Options &= ~EncodingOptions.NamesClass;
        }

        writer.WriteRaw(_encodedDiscriminator);
    }

    private void WriteFilteredProperties(ref MessagePackWriter writer, object value)
    {
        List<(ObjectProperty Property, object? Value)> included = new(_serializedProperties.Length);
        foreach (var property in _serializedProperties)
        {
            var propertyValue = property.Get(value);
            if (property.ShouldSerialize(value, propertyValue))
            {
                included.Add((property, propertyValue));
            }
        }

        WriteHeader(ref writer, included.Count);
        foreach (var (property, propertyValue) in included)
        {
            property.Write(ref writer, propertyValue);
        }
    }

    private object ReadInto(object instance, ref MessagePackReader reader, ref int found)
    {
        _info.OnDeserializing?.Invoke(instance);
        var next = 0;
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            if (ReadName(ref reader, ref next, ref found) is { } property)
            {
                property.Set(instance, property.Read(ref reader));
            }
            else
            {
                reader.Skip();
            }
        }

        return instance;
    }

    private object ReadWithConstructor(ConstructorInvoker constructor, ref MessagePackReader reader, ref int found)
    {
        InlineArray16<object?> few = default;
        var arguments = _defaults.Length <= 16 ? few[.._defaults.Length] : new object?[_defaults.Length];
        _defaults.CopyTo(arguments);
        List<(ObjectProperty Property, object? Value)>? deferredValues = null;
        var next = 0;
        var given = 0UL; // a bit for each of the first 64 parameters
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            if (ReadName(ref reader, ref next, ref found) is not { } property)
            {
                reader.Skip();
            }
            else if (property.ParameterIndex is { } parameter)
            {
                arguments[parameter] = property.Read(ref reader);
                given |= BitOf(parameter);
            }
            else
            {
                deferredValues ??= [];
                deferredValues.Add((property, property.Read(ref reader)));
            }
        }

        var instance = constructor.Invoke(arguments);
        foreach (var property in _deserializedProperties)
        {
            if (property.ParameterIndex is { } parameter && (given & BitOf(parameter)) != 0)
            {
                property.Restore(instance, arguments[parameter]);
            }
        }

        _info.OnDeserializing?.Invoke(instance);
        foreach (var (property, value) in CollectionsMarshal.AsSpan(deferredValues))
        {
            property.Set(instance, value);
        }

        return instance;
    }

    /// <summary>Reads a name and finds its property. Most writers keep their order, so the one after the previous match is tried first.</summary>
    private ObjectProperty? ReadName(ref MessagePackReader reader, ref int next, ref int found)
    {
        if (next < _deserializedProperties.Length && reader.TrySkipText(_deserializedProperties[next].EncodedName))
        {
            found++;
            return _deserializedProperties[next++];
        }

        if (!reader.IsString)
        {
            reader.Skip();
            return null;
        }

        var name = reader.ReadUtf8();
        for (var i = 0; i < _deserializedProperties.Length; i++)
        {
            if (_deserializedProperties[i].HasName(name))
            {
                found++;
                next = i + 1;
                return _deserializedProperties[i];
            }
        }

        return null;
    }
}
