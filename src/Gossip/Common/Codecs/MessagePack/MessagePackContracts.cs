using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using MessagePack;
using MessagePack.Formatters;
using MessagePack.Resolvers;

namespace Gossip.Codecs;

/// <summary>
/// Creates and caches the converter for each type. MessagePack-CSharp writes the types that have its attributes, and the types that the user's resolver
/// supports. Simple types have built-in converters, and the user can add converters. All other types are written as their JSON contracts
/// (<see cref="JsonTypeInfo"/>) describe them. Source-generated contracts need no reflection, so they survive trimming. This class is also MessagePack-CSharp's
/// resolver, so that all these kinds of types can be nested in each other.
/// </summary>
internal sealed class MessagePackContracts : CodecContracts, IFormatterResolver
{
    private readonly JsonSerializerOptions? _jsonOptions;
    private readonly IReadOnlyDictionary<Type, MessagePackConverter> _customConverters;
    private readonly IFormatterResolver? _resolver;
    private readonly MessagePackSerializerOptions? _userSerializerOptions;
    private readonly ConcurrentDictionary<Type, MessagePackConverter> _converters = new();
    private readonly ConcurrentDictionary<Type, MessagePackSlot> _roots = new();
    private readonly ConcurrentDictionary<Type, object> _formatters = new();

    /// <summary>Creates the contracts for one set of JSON options.</summary>
    /// <param name="jsonOptions">The options that supply the JSON contracts; null for types that need no contract.</param>
    /// <param name="customConverters">The user's converters.</param>
    /// <param name="serializerOptions">The user's MessagePack-CSharp options, including their resolver, or null.</param>
    /// <param name="maxDepth">The largest depth of nested objects.</param>
    public MessagePackContracts(
        JsonSerializerOptions? jsonOptions,
        IReadOnlyDictionary<Type, MessagePackConverter> customConverters,
        MessagePackSerializerOptions? serializerOptions,
        int maxDepth)
    {
        _jsonOptions = jsonOptions is null ? null : PayloadContracts.Complete(jsonOptions);
        _customConverters = customConverters;
        _resolver = serializerOptions?.Resolver;
        MaxDepth = maxDepth;
        _userSerializerOptions = serializerOptions;
    }

    /// <summary>
    /// The options for MessagePack-CSharp formatters. They are created on first use, because creating them is slow and most nodes never need them.
    /// </summary>
    public MessagePackSerializerOptions SerializerOptions =>
        field ??= (_userSerializerOptions ?? new MessagePackSerializerOptions(this)).WithResolver(this).WithSecurity(Security);

    public bool HasUserOptions => _userSerializerOptions is not null;

    public int MaxDepth { get; }

    public override string CodecName => nameof(MessagePackCodec);

    private MessagePackSecurity Security => field ??= UntrustedPayloads.GetSecurity(_userSerializerOptions, MaxDepth);

    /// <summary>Gets a comparer for the keys of one received collection. It withstands keys that an attacker chose for their equal hash codes.</summary>
    /// <remarks>With trimming or native AOT it avoids MessagePack-CSharp's comparers, whose reflection would cause warnings in every user's build.</remarks>
    public IEqualityComparer<T> KeyComparer<T>() => FormatterSupport.IsAvailable ? Security.GetEqualityComparer<T>() : CollisionSafeComparer<T>.Create();

    public override JsonTypeInfo ContractOf(Type type) => _jsonOptions?.GetTypeInfo(type) ?? throw new PayloadException(
        JsonSerializer.IsReflectionEnabledByDefault
            ? $"{type} has no contract. Register it with a JsonTypeInfo<{type.Name}>."
            : PayloadContracts.NeedsReflection);

    public override ConverterKind ConverterKindOf(Type type) => GetConverter(type) switch
    {
        JsonValueConverter => ConverterKindOf(ContractOf(type)),
        var converter => converter.ConverterKind,
    };

    public override object? Read(Type type, ReadOnlyMemory<byte> encoded, EncodingOptions options) =>
        encoded.Span is [MessagePackCode.Nil] ? null : GetRootSlot(type).ReadPayload<object>(encoded, options);

    public override void ReadEmpty(JsonTypeInfo collection)
    {
        byte[] empty = [collection.Kind == JsonTypeInfoKind.Dictionary ? MessagePackCode.MinFixMap : MessagePackCode.MinFixArray];
        var reader = new MessagePackReader(new MessagePack.MessagePackReader(empty), MaxDepth);
        GetConverter(collection.Type).ReadObject(ref reader);
    }

    public override bool MayHaveChangedText(ReadOnlySpan<byte> written) => written.IndexOf("\uFFFD"u8) >= 0;

    public MessagePackSlot GetRootSlot(Type type) =>
        _roots.TryGetValue(type, out var root) ? root : _roots.GetOrAdd(type, static (type, contracts) => new MessagePackSlot(contracts, type), this);

    /// <summary>Gets the converter of a type, which must not be a nullable value type.</summary>
    public MessagePackConverter GetConverter(Type type) =>
        _converters.TryGetValue(type, out var converter) ? converter : _converters.GetOrAdd(type, static (type, contracts) => contracts.Build(type), this);

    public IMessagePackFormatter<T> GetFormatter<T>() =>
        (IMessagePackFormatter<T>)_formatters.GetOrAdd(
            typeof(T), static (type, contracts) => new ContractFormatter<T>(contracts.GetRootSlot(type), contracts.MaxDepth), this);

    public static PayloadException Unsupported(Type type, string reason, Exception? inner = null) => new($"MessagePack cannot hold {type}: {reason}.", inner);

    /// <summary>Whether the type has MessagePack-CSharp attributes.</summary>
    public static bool IsAnnotated(Type type) =>
        type.IsDefined(typeof(MessagePackObjectAttribute), inherit: true) || type.IsDefined(typeof(UnionAttribute), inherit: false)
            || type.IsDefined(typeof(MessagePackFormatterAttribute), inherit: true);

    private MessagePackConverter Build(Type type)
    {
        var converter = _customConverters.GetValueOrDefault(type) ?? FindFormatterConverter(type) ?? Scalars.Find(type);
        if (converter is not null)
        {
            return converter;
        }

        if (type.IsEnum)
        {
            var converters = (_jsonOptions?.Converters ?? []).Where(each => each.CanConvert(type)).Select(static each => each.GetType());
            return new EnumConverter(
                type, converters.Append(
                    SerializerAttributes.JsonConverter(type)).Append(SerializerAttributes.OtherConverter(type)).Any(SerializerAttributes.NamesEnums));
        }

        if (type == typeof(JsonElement))
        {
            return new JsonElementConverter();
        }

        if (type == typeof(object))
        {
            return new DynamicConverter(this);
        }

        try
        {
            return Build(ContractOf(type));
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            throw Unsupported(type, $"its contract cannot be read: {e.Message}", e);
        }
    }

    private MessagePackConverter Build(JsonTypeInfo info) => info.Kind switch
    {
        _ when PayloadContracts.IsUnion(info) => new JsonValueConverter(info),
        JsonTypeInfoKind.Object when info.PolymorphismOptions is not null => new PolymorphicConverter(info, this),
        JsonTypeInfoKind.Object => new ObjectConverter(info, this),
        JsonTypeInfoKind.Enumerable => SequenceConverterFactory.For(info.ElementType!).CreateConverter(info, new MessagePackSlot(this, info.ElementType!)),
        JsonTypeInfoKind.Dictionary =>
            MapConverterFactory.For(info.KeyType!, info.ElementType!)
                .CreateConverter(info, new MessagePackSlot(this, info.KeyType!), new MessagePackSlot(this, info.ElementType!)),
        _ => new JsonValueConverter(info),
    };

    private MessagePackConverter? FindFormatterConverter(Type type)
    {
        var isAnnotated = IsAnnotated(type);
        if (_resolver is null && !isAnnotated)
        {
            return null;
        }

        if (!FormatterSupport.IsAvailable)
        {
            throw Unsupported(
                type,
                "MessagePack-CSharp generates code at run time for its attributes and resolvers, which native AOT does not support, "
                + "nor a trimmed program whose property GossipMessagePackFormatters is false");
        }

        try
        {
            if (_resolver is not null && FindByReflection(_resolver, type) is { } converter)
            {
                return converter;
            }

            return isAnnotated ? FindByReflection(StandardResolver.Instance, type) : null;
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw new PayloadException($"MessagePack-CSharp cannot write {type}: {e.GetBaseException().Message}", e);
        }
    }

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only called where code can be generated at run time.")]
    private MessagePackConverter? FindByReflection(IFormatterResolver resolver, Type type)
    {
        if (resolver.GetFormatterDynamic(type) is not { } formatter)
        {
            return null;
        }

        var isGenerated = AnnotatedType.IsGenerated(formatter, type);
        if (isGenerated && IsAnnotated(type) && AnnotatedType.NeedsPrivateAccess(type))
        {
            formatter = StandardResolverAllowPrivate.Instance.GetFormatterDynamic(type)!;
        }

        var treatment = isGenerated || type.IsGenericType || type.IsArray ? ConverterKind.ByAttributes : ConverterKind.Converted;
        return (MessagePackConverter)Activator.CreateInstance(
            typeof(FormatterConverter<>).MakeGenericType(type), formatter, this, treatment, AnnotatedType.HasIntegerKeys(type))!;
    }
}
