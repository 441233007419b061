using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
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
internal sealed class MessagePackContracts : IFormatterResolver
{
    private readonly JsonSerializerOptions? _jsonOptions;
    private readonly IReadOnlyDictionary<Type, MessagePackConverter> _customConverters;
    private readonly IFormatterResolver? _resolver;
    private readonly MessagePackSerializerOptions? _userSerializerOptions;
    private readonly ConcurrentDictionary<Type, MessagePackConverter> _converters = new();
    private readonly ConcurrentDictionary<Type, MessagePackSlot> _roots = new();
    private readonly ConcurrentDictionary<Type, object> _formatters = new();
    private readonly int _maxDepth;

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
        _maxDepth = maxDepth;
        _userSerializerOptions = serializerOptions;
    }

    /// <summary>
    /// The options for MessagePack-CSharp formatters. They are created on first use, because creating them is slow and most nodes never need them.
    /// </summary>
    public MessagePackSerializerOptions SerializerOptions =>
        field ??= (_userSerializerOptions ?? new MessagePackSerializerOptions(this)).WithResolver(this).WithSecurity(Security);

    private MessagePackSecurity Security => field ??= UntrustedPayloads.GetSecurity(_userSerializerOptions, _maxDepth);

    /// <summary>Gets a comparer for the keys of one received collection. It withstands keys that an attacker chose for their equal hash codes.</summary>
    /// <remarks>With trimming or native AOT it avoids MessagePack-CSharp's comparers, whose reflection would cause warnings in every user's build.</remarks>
    public IEqualityComparer<T> KeyComparer<T>() => FormatterSupport.IsAvailable ? Security.GetEqualityComparer<T>() : CollisionGuard<T>.Create();

    /// <summary>Gets the JSON contract of a type.</summary>
    public JsonTypeInfo ContractOf(Type type) =>
        _jsonOptions?.GetTypeInfo(type) ?? throw new PayloadException($"{type} has no contract. Register it with a JsonTypeInfo<{type.Name}>.");

    public MessagePackSlot GetRootSlot(Type type) =>
        _roots.TryGetValue(type, out var root) ? root : _roots.GetOrAdd(type, static (type, contracts) => new MessagePackSlot(contracts, type), this);

    /// <summary>Gets the converter of a type, which must not be a nullable value type.</summary>
    public MessagePackConverter GetConverter(Type type) =>
        _converters.TryGetValue(type, out var converter) ? converter : _converters.GetOrAdd(type, static (type, contracts) => contracts.Build(type), this);

    /// <summary>Creates the check that refuses a type whose objects can be written but not read back.</summary>
    public ContractCheck CreateCheck() => new(ContractOf, candidate => !GetConverter(candidate).FollowsContract, ReadEmpty);

    public IMessagePackFormatter<T> GetFormatter<T>() =>
        (IMessagePackFormatter<T>)_formatters.GetOrAdd(
            typeof(T), static (type, contracts) => new ContractFormatter<T>(contracts.GetRootSlot(type), contracts._maxDepth), this);

    public static PayloadException Unsupported(Type type, string reason, Exception? inner = null) => new(
        $"{type} cannot be written as MessagePack: {reason}. "
        + "Add a MessagePackConverter for it to the MessagePackCodec, or register the message with JsonCodec.Default.", inner);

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
            return new EnumConverter(type);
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

    private void ReadEmpty(JsonTypeInfo info)
    {
        byte[] empty = [info.Kind == JsonTypeInfoKind.Dictionary ? MessagePackCode.MinFixMap : MessagePackCode.MinFixArray];
        var reader = new MessagePackReader(new MessagePack.MessagePackReader(empty), _maxDepth);
        GetConverter(info.Type).ReadObject(ref reader);
    }

    private MessagePackConverter Build(JsonTypeInfo info) => info.Kind switch
    {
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

        Type[]? losslessTypes = null;
        if (AnnotatedType.IsGenerated(formatter, type))
        {
            if (IsAnnotated(type) && AnnotatedType.NeedsPrivateAccess(type))
            {
                formatter = StandardResolverAllowPrivate.Instance.GetFormatterDynamic(type)!;
            }

            losslessTypes = AnnotatedType.GetLosslessTypes(type);
        }

        var mapFallback = HasIntegerKeys(type) ? new Lazy<MessagePackConverter>(() => new ObjectConverter(ContractOf(type), this)) : null;
        return (MessagePackConverter)Activator.CreateInstance(
            typeof(FormatterConverter<>).MakeGenericType(type), formatter, SerializerOptions, mapFallback, losslessTypes)!;
    }

    /// <summary>Whether the type's members have integer keys, in which case MessagePack-CSharp writes it as an array.</summary>
    [UnconditionalSuppressMessage(
        "Trimming", "IL2070", Justification = "Looks only for members that the formatters find by reflection, too.")]
    private static bool HasIntegerKeys(Type type) => type.GetMembers().Any(static member => member.GetCustomAttribute<KeyAttribute>()?.IntKey is not null);
}
