using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using MessagePack;

namespace Gossip.Codecs;

/// <summary>A property or field of an object: its name in maps, its getter and its setter.</summary>
internal sealed class ObjectProperty
{
    private readonly Func<object, object?>? _get;
    private readonly Action<object, object?>? _set;
    private readonly Func<object, object?, bool>? _shouldSerialize;
    private readonly MessagePackSlot _slot;
    private readonly bool _namesEnums;

    /// <summary>Whether another serializer's attribute names the member. A release in which it has another name writes this one with other case.</summary>
    private readonly bool _ignoresCase;

    /// <summary>Overwrites what the constructor has made of its parameter. Null for a collection or an object, which it may have wrapped on purpose.</summary>
    private readonly Action<object, object?>? _restore;

    public ObjectProperty(JsonPropertyInfo info, MessagePackContracts contracts)
    {
        var member = info.AttributeProvider as MemberInfo;
        var isOtherName = info.Order == StoredContracts.OrderOfOtherName;
        _ignoresCase = member is not null && SerializerAttributes.OtherName(member) is not null;
        var name = member is null || isOtherName ? info.Name : member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? member.Name;
        Name = Encoding.UTF8.GetBytes(name);
        var encoded = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(encoded);
        writer.WriteUtf8(Name);
        writer.Flush();
        EncodedName = encoded.WrittenSpan.ToArray();
        Member = member?.Name;
        _slot = new MessagePackSlot(contracts, info.PropertyType);
        _get = info.Get;
        _shouldSerialize = info.ShouldSerialize;
        _namesEnums = SerializerAttributes.NamesEnums(SerializerAttributes.JsonConverter(member))
            || SerializerAttributes.NamesEnums(SerializerAttributes.OtherConverter(member));
        IsRequired =
            _get is not null && (info.IsRequired || info.AssociatedParameter is { HasDefaultValue: false, IsNullable: false, IsMemberInitializer: false });
        if (info.AssociatedParameter is not { } parameter)
        {
            _set = info.Set;
        }
        else if (!parameter.IsMemberInitializer)
        {
            ParameterIndex = parameter.Position;
            var isScalar = info.PropertyType.IsValueType || info.PropertyType == typeof(string);
            _restore = isScalar && _get is not null && FindField(member) is { } backing ? backing.SetValue : null;
        }
        else if (member is PropertyInfo property)
        {
            _set = property.SetValue; // by reflection, because the source-generated initializer for init-only and required members cannot be called from here
        }
        else if (member is FieldInfo field)
        {
            _set = field.SetValue;
        }

        if (!CanDeserialize && info.ObjectCreationHandling == JsonObjectCreationHandling.Populate)
        {
            throw MessagePackContracts.Unsupported(info.DeclaringType, $"only the JSON codec populates a property in place. Add a setter to {name}");
        }
    }

    /// <summary>The name of the member, or that in its attribute. A naming policy applies to JSON only.</summary>
    public byte[] Name { get; }

    public byte[] EncodedName { get; }

    /// <summary>The name in the source code.</summary>
    public string? Member { get; }

    /// <summary>The position of the constructor parameter for the property; null when there is none.</summary>
    public int? ParameterIndex { get; }

    public bool CanDeserialize => ParameterIndex is not null || _set is not null;

    public bool CanSerialize => _get is not null;

    /// <summary>Whether the property may be omitted from the map, depending on its value.</summary>
    public bool IsOptional => _shouldSerialize is not null;

    /// <summary>Whether the type allows no object without a value for it.</summary>
    public bool IsRequired { get; }

    public bool HasName(ReadOnlySpan<byte> name) => name.SequenceEqual(Name) || (_ignoresCase && Ascii.EqualsIgnoreCase(name, Name));

    public object? Get(object owner) => _get!(owner);

    public bool ShouldSerialize(object owner, object? value) => _shouldSerialize?.Invoke(owner, value) != false;

    /// <summary>The written value is already the constructor's result, so a constructor that changes its argument must not do so again.</summary>
    public void Restore(object owner, object? written)
    {
        if (_restore is not null && !Equals(Get(owner), written))
        {
            _restore(owner, written);
        }
    }

    public void Set(object owner, object? value) => _set!(owner, value is LikeInitializer like ? Comparers.CopyLike(Get(owner), like.Items) : value);

    public void Write(ref MessagePackWriter writer, object? value)
    {
        writer.WriteRaw(EncodedName);
        writer.NamesEnums = _namesEnums;
        _slot.WriteObject(ref writer, value);
        writer.NamesEnums = false;
    }

    public object? Read(ref MessagePackReader reader)
    {
        var isLikeInitializer =
            _set is not null && _get is not null && !reader.End && reader.Inner.NextCode is MessagePackCode.Map32 or MessagePackCode.Array32;
        var value = _slot.ReadObject(ref reader);
        return isLikeInitializer ? new LikeInitializer(value!) : value;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the field, the constructor's result stays, as with JSON.")]
    private static FieldInfo? FindField(MemberInfo? member) => member is PropertyInfo property
        ? property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)
        : member as FieldInfo;

    /// <summary>A collection that was written with the longest header. See <see cref="MessagePackWriter.WriteHeaderOf"/>.</summary>
    private sealed record LikeInitializer(object Items);
}
