using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;
using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip;

/// <summary>Maps .NET types to message type numbers and codecs. All nodes of a cluster must use the same numbers. Thread-safe.</summary>
/// <remarks>
/// A type needs no registration: it is then known by its name (see <see cref="MessageTypeNumber.FromName"/>), and written by <see cref="DefaultCodec"/>.
/// Register it to give it a number, another name or a codec. With trimming or native AOT, register all your types with a <see cref="JsonTypeInfo{T}"/>.
/// </remarks>
public sealed class MessageTypeRegistry
{
    /// <summary>The lowest number for an application's own codecs: 64. Lower numbers are reserved for this library.</summary>
    public const int FirstUserCodec = 64;

    /// <summary>The highest number of a codec: 255.</summary>
    public const int MaxCodec = 255;

    private readonly Lock _gate = new();
    private readonly IMessageCodec?[] _codecs = new IMessageCodec?[MaxCodec + 1];
    private IMessageCodec _default = MessagePackCodec.Default;
    private readonly Dictionary<int, Type> _byNumber = [];
    private readonly ConcurrentDictionary<Type, TypeFormat> _byType = [];
    private readonly ConcurrentDictionary<int, TypeFormat> _byName = [];
    private ImmutableHashSet<Type> _withHarmlessConverters = [];

    internal MessageTypeRegistry()
    {
        AddCodec(MessagePackCodec.Default);
        AddCodec(JsonCodec.Default);
    }

    /// <summary>
    /// The codec for types that are registered without one. The setter also calls <see cref="AddCodec"/>. Default:
    /// <see cref="MessagePackCodec.Default"/>.
    /// </summary>
    /// <exception cref="MessageTypeException">The number of the assigned codec is out of range, or that codec cannot write a registered type.</exception>
    public IMessageCodec DefaultCodec
    {
        get => Volatile.Read(ref _default);
        set
        {
            ArgumentNullException.ThrowIfNull(value);
            foreach (var format in _byType.Values.Where(static format => format is { Number: not 0, Codec: null }))
            {
                format.Check(value);
            }

            AddCodec(value);
            Volatile.Write(ref _default, value);
        }
    }

    /// <summary>
    /// Adds a codec, so that the node can read messages encoded with it. It replaces a codec with the same number. MessagePack and JSON are always
    /// available.
    /// </summary>
    /// <param name="codec">The codec.</param>
    /// <exception cref="MessageTypeException">The codec's number is out of range.</exception>
    public void AddCodec(IMessageCodec codec)
    {
        ArgumentNullException.ThrowIfNull(codec);
        var number = (int)codec.Kind;
        if (number is not (>= (int)PayloadKind.Json and <= (int)PayloadKind.Orleans or >= FirstUserCodec and <= MaxCodec))
        {
            throw new MessageTypeException(
                $"{number} cannot be the number of codec '{codec.Name}'. Choose one from {FirstUserCodec} to {MaxCodec}. Lower numbers are reserved.");
        }

        Volatile.Write(ref _codecs[number], codec.Kind == PayloadKind.Orleans ? new TypeCheckingCodec(codec) : codec);
    }

    /// <summary>Registers a type, and creates its JSON contract by reflection, with camel-case names and case-insensitive reading.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="number">
    /// The number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Applications start at
    /// <see cref="MessageTypeNumber.FirstUser"/>. For a name, pass the result of <see cref="MessageTypeNumber.FromName"/>.
    /// </param>
    /// <exception cref="MessageTypeException">The number is out of range, the number or type is already registered, or the type cannot be read.</exception>
    [RequiresUnreferencedCode(PayloadContracts.NeedsReflection)]
    [RequiresDynamicCode(PayloadContracts.NeedsReflection)]
    public void Register<T>(int number)
    {
        Add(number, MessagePayload.IsBuiltInType<T>() ? null : Contract(), codec: null);

        static JsonTypeInfo<T> Contract()
        {
            try
            {
                return PayloadContracts.Reflect<T>();
            }
            catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
            {
                throw new MessageTypeException($"{typeof(T)} has no JSON contract. Change the type, or register it with a JsonTypeInfo. {e.Message}", e);
            }
        }
    }

    /// <summary>Registers a type with its JSON contract, for example from a source-generated context. Safe for trimming and native AOT.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="number">
    /// The number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Applications start at
    /// <see cref="MessageTypeNumber.FirstUser"/>. For a name, pass the result of <see cref="MessageTypeNumber.FromName"/>.
    /// </param>
    /// <param name="contract">The contract that describes the type's properties and fields. The MessagePack and JSON codecs both use it.</param>
    /// <param name="codec">The codec for the type. It is also passed to <see cref="AddCodec"/>. Default: <see cref="DefaultCodec"/>.</param>
    /// <exception cref="MessageTypeException">The number is out of range, the number or type is already registered, or the type cannot be read.</exception>
    public void Register<T>(int number, JsonTypeInfo<T> contract, IMessageCodec? codec = null)
    {
        ArgumentNullException.ThrowIfNull(contract);
        Add(number, PayloadContracts.Complete(contract), codec);
    }

    /// <summary>
    /// Registers a type with a codec, which then writes all its messages and stored values. With trimming or native AOT, the codecs for MessagePack and
    /// JSON need the overload with a contract.
    /// </summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="number">
    /// The number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Applications start at
    /// <see cref="MessageTypeNumber.FirstUser"/>. For a name, pass the result of <see cref="MessageTypeNumber.FromName"/>.
    /// </param>
    /// <param name="codec">The codec for the type. It is also passed to <see cref="AddCodec"/>.</param>
    /// <exception cref="MessageTypeException">The number is out of range, the number or type is already registered, or the type cannot be read.</exception>
    public void Register<T>(int number, IMessageCodec codec)
    {
        ArgumentNullException.ThrowIfNull(codec);
        var needsContract = codec is IContractCodec && !MessagePayload.IsBuiltInType<T>();
        Add(number, needsContract ? PayloadContracts.ForUnregistered<T>() : null, codec);
    }

    /// <summary>
    /// Declares that the JSON converters of a type and of its properties hide no secret, so that a value may be written without them. MessagePack uses no
    /// converter of a property, and Orleans' form none at all. Without this call, such a write to the store or as MessagePack is refused.
    /// </summary>
    /// <typeparam name="T">The type that has the <c>[JsonConverter]</c> attribute.</typeparam>
    public void DeclareConverterHarmless<T>() => ImmutableInterlocked.Update(ref _withHarmlessConverters, static types => types.Add(typeof(T)));

    internal ImmutableHashSet<Type> WithHarmlessConverters => _withHarmlessConverters;

    /// <summary>Gets the type that is registered with a number, or null.</summary>
    internal Type? Find(int number)
    {
        lock (_gate)
        {
            return _byNumber.GetValueOrDefault(number);
        }
    }

    /// <summary>Orleans' serializer, if the node has it.</summary>
    internal TypeCheckingCodec? Orleans => (TypeCheckingCodec?)FindCodec((int)PayloadKind.Orleans);

    /// <summary>Set by the node.</summary>
    internal SizeLimit MessageLimit { get; set; } = new MessagingOptions().MessageSizeLimit;

    /// <summary>Set by the store, which gives its own error.</summary>
    internal SizeLimit StoreLimit { get; set; } = new(int.MaxValue, "");

    /// <summary>Finds a type that this node has registered, sent or handled, by the number of its name.</summary>
    internal TypeFormat? FindByName(int name) => _byName.GetValueOrDefault(name);

    /// <summary>Gets the format of a type that a contract lists. Null for null, and where an unregistered type has no contract.</summary>
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Native AOT turns IsReflectionEnabledByDefault off.")]
    internal TypeFormat? FormatOf(Type? type) => type is null || !JsonSerializer.IsReflectionEnabledByDefault ? null : _byName.GetOrAdd(
        MessageTypeNames.NumberOf(type),
        _byType.GetOrAdd(type, (TypeFormat)Activator.CreateInstance(typeof(TypeFormat<>).MakeGenericType(type), this, false, null, null)!));

    internal int NumberOf<T>() => Numbered<T>().Number;

    /// <summary>Gets the number that the application chose for a type. Null if the type is known by a name.</summary>
    internal int? NumberOrNull<T>() => _byType.TryGetValue(typeof(T), out var found) ? Chosen(found) : null;

    internal (int Number, MessagePayload Payload) Encode<T>(T value, ValuePurpose use = ValuePurpose.Sent)
    {
        var format = Numbered<T>();
        return (format.Number, format.Encode(value, use));
    }

    /// <inheritdoc cref="TypeFormat{T}.Borrow"/>
    internal (int Number, MessagePayload Payload) Borrow<T>(T value, PayloadBuffer buffer)
    {
        var format = Numbered<T>();
        return (format.Number, format.Borrow(value, buffer));
    }

    /// <summary>Encodes a value that is stored or published. A topic selects the handlers, so the type needs no name.</summary>
    internal (int Number, MessagePayload Payload) EncodeValue<T>(T value, ValuePurpose use = ValuePurpose.Sent)
    {
        var format = FormatOf<T>();
        return Chosen(format) is { } number
            ? (number, format.Encode(value, use))
            : (MessageTypeNumber.Unregistered, MessagePayload.FromEncoded(value) ?? format.Encode(value, use));
    }

    /// <summary>
    /// Encodes a value for a topic. A type without a chosen number gives the payload its name, for <see cref="Topics.Publication.ValueType"/>.
    /// </summary>
    internal (int Number, MessagePayload Payload) EncodeForTopic<T>(T value)
    {
        var (number, payload) = EncodeValue(value);
        if (number != MessageTypeNumber.Unregistered || value is MessagePayload)
        {
            return (number, payload);
        }

        var known = FormatOf<T>().Number;
        return (number, payload.AsReply(known == 0 ? MessageTypeNames.NumberOf<T>() : known, headers: null));
    }

    internal T Decode<T>(in MessagePayload payload, ValuePurpose use = ValuePurpose.Sent) =>
        payload.TryReadBuiltInType<T>(out var value) ? value : FormatOf<T>().Decode(payload, use);

    /// <inheritdoc cref="TypeFormat{T}.IsSentByOrleans"/>
    internal bool IsSentByOrleans<T>() => Orleans is not null && FormatOf<T>().IsSentByOrleans;

    internal SizeLimit LimitOf(ValuePurpose use) => use == ValuePurpose.Stored ? StoreLimit : MessageLimit;

    /// <summary>
    /// Decodes a value from a packet buffer that will be reused, so the bytes are copied first. A struct without references cannot refer to the copy
    /// afterwards, so for such a type the copy can use a pooled array.
    /// </summary>
    internal T Decode<T>(PayloadKind kind, ReadOnlySpan<byte> source)
    {
        if (RuntimeHelpers.IsReferenceOrContainsReferences<T>())
        {
            return UnreadableMessage.Decode<T>(this, BundleFormat.Open(kind, ByteCopy.Of(source)));
        }

        using var copy = new RentedBuffer(source.Length);
        source.CopyTo(copy.Bytes);
        return UnreadableMessage.Decode<T>(this, BundleFormat.Open(kind, copy.Bytes.AsMemory(0, source.Length)));
    }

    /// <summary>Whether this node accepts payloads of a codec. A node without Orleans accepts Orleans' too, because it may forward them to a client.</summary>
    internal bool IsKnownCodec(int codec) =>
        (PayloadKind)codec is PayloadKind.Bytes or PayloadKind.Text or PayloadKind.Orleans or BundleFormat.Kind || FindCodec(codec) is not null;

    internal IMessageCodec? FindCodec(int number) => number is >= 0 and <= MaxCodec ? Volatile.Read(ref _codecs[number]) : null;

    private static int? Chosen(TypeFormat format) => format.Number is > 0 and <= MessageTypeNumber.Max and var number ? number : null;

    private TypeFormat<T> FormatOf<T>() => (TypeFormat<T>)(_byType.TryGetValue(typeof(T), out var found)
        ? found
        : _byType.GetOrAdd(typeof(T), new TypeFormat<T>(this, isRegistered: false, registered: null, codec: null)));

    private TypeFormat<T> Numbered<T>() => FormatOf<T>() is { Number: not 0 } format ? format : AddByName<T>();

    private TypeFormat<T> AddByName<T>()
    {
        if (typeof(T) == typeof(MessagePayload))
        {
            throw new MessageTypeException("A MessagePayload has no type of its own. Use the overload that takes a type number.");
        }

        FormatOf<T>().Check(DefaultCodec);
        lock (_gate)
        {
            var format = FormatOf<T>();
            if (format.Number == 0)
            {
                format.Number = MessageTypeNames.NumberOf<T>();
                _byName.TryAdd(format.Number, format);
                _byNumber.TryAdd(format.Number, typeof(T)); // two versions of a type can have one name
            }

            return format;
        }
    }

    private void Add<T>(int number, JsonTypeInfo<T>? contract, IMessageCodec? codec)
    {
        var type = typeof(T);
        var format = new TypeFormat<T>(this, isRegistered: true, contract, codec) { Number = MessageTypeNumber.CheckedOrNamed(number) };
        format.Check(codec ?? DefaultCodec);
        lock (_gate)
        {
            if (_byNumber.TryGetValue(number, out var existingType))
            {
                throw new MessageTypeException($"Number {number} is already registered for {existingType}. Choose another number for {type}.");
            }

            if (_byType.TryGetValue(type, out var existing) && existing.Number != 0)
            {
                throw new MessageTypeException(
                    $"{type} is already message type {MessageTypeNames.Describe(existing.Number)}. Register each type once, before its first use.");
            }

            if (codec is not null)
            {
                AddCodec(codec);
            }

            _byType[type] = _byName[MessageTypeNames.NumberOf<T>()] = format;
            _byNumber.Add(number, type);
            RequestCaller.Prepare<T>();
        }
    }
}
