using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip;

/// <summary>Maps .NET types to message type numbers and codecs. All nodes of a cluster must use the same numbers. Thread-safe.</summary>
/// <remarks>
/// Registered types are written as MessagePack unless another codec is chosen. A node can read a message in any codec that it knows.
/// Messages and requests need a number, because it selects their handler. Publications and the values of the store do not. With trimming or native AOT,
/// register your own types for those too, with a <see cref="JsonTypeInfo{T}"/>.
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
    private readonly ConcurrentDictionary<Type, Registration> _byType = [];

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
            foreach (var registration in _byType.Values.Where(static registration => registration.Codec is null))
            {
                registration.Check(value);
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
        if (number is not (>= (int)PayloadKind.Json and <= (int)PayloadKind.Protobuf or >= FirstUserCodec and <= MaxCodec))
        {
            throw new MessageTypeException(
                $"{number} cannot be the number of codec '{codec.Name}'. Choose one from {FirstUserCodec} to {MaxCodec}. Lower numbers are reserved.");
        }

        Volatile.Write(ref _codecs[number], codec);
    }

    /// <summary>Registers a type, and creates its JSON contract by reflection, with camel-case names and case-insensitive reading.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="number">
    /// The number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Applications start at
    /// <see cref="MessageTypeNumber.FirstUser"/>.
    /// </param>
    /// <exception cref="MessageTypeException">
    /// The number is out of range, the number or type is already registered, or serializing the type would lose data. In the last case, the exception message
    /// names the affected property or field and what to change.
    /// </exception>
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
    /// <see cref="MessageTypeNumber.FirstUser"/>.
    /// </param>
    /// <param name="contract">The contract that describes the type's properties and fields. The MessagePack and JSON codecs both use it.</param>
    /// <param name="codec">The codec for the type. It is also passed to <see cref="AddCodec"/>. Default: <see cref="DefaultCodec"/>.</param>
    /// <exception cref="MessageTypeException">
    /// The number is out of range, the number or type is already registered, or serializing the type would lose data. In the last case, the exception message
    /// names the affected property or field and what to change.
    /// </exception>
    public void Register<T>(int number, JsonTypeInfo<T> contract, IMessageCodec? codec = null)
    {
        ArgumentNullException.ThrowIfNull(contract);
        Add(number, PayloadContracts.Complete(contract), codec);
    }

    /// <summary>
    /// Registers a type with a codec that needs no contract, such as the one for Protocol Buffers. Safe for trimming and native AOT.
    /// </summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="number">
    /// The number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>. Applications start at
    /// <see cref="MessageTypeNumber.FirstUser"/>.
    /// </param>
    /// <param name="codec">The codec for the type. It is also passed to <see cref="AddCodec"/>.</param>
    /// <exception cref="MessageTypeException">
    /// The number is out of range, the number or type is already registered, or serializing the type would lose data. In the last case, the exception message
    /// names the affected property or field and what to change.
    /// </exception>
    public void Register<T>(int number, IMessageCodec codec)
    {
        ArgumentNullException.ThrowIfNull(codec);
        Add<T>(number, contract: null, codec);
    }

    /// <summary>Gets the type that is registered with a number, or null.</summary>
    internal Type? Find(int number)
    {
        lock (_gate)
        {
            return _byNumber.GetValueOrDefault(number);
        }
    }

    internal int NumberOf<T>() => Find<T>().Number;

    internal int? NumberOrNull<T>() => _byType.TryGetValue(typeof(T), out var found) ? found.Number : null;

    internal (int Number, MessagePayload Payload) Encode<T>(T value)
    {
        var (number, contract, codec, _) = Find<T>();
        return (number, MessagePayload.TryFromBuiltInType(value, out var payload)
            ? payload
            : MessagePayload.From(value, codec ?? DefaultCodec, (JsonTypeInfo<T>?)contract));
    }

    /// <summary>Encodes a value into a reusable buffer. The payload is valid only until <see cref="MessagePayload.Return"/> is called.</summary>
    internal (int Number, MessagePayload Payload) EncodePooled<T>(T value, out ArrayBufferWriter<byte>? buffer)
    {
        var (number, contract, codec, _) = Find<T>();
        buffer = null;
        return (number, MessagePayload.TryFromBuiltInType(value, out var payload)
            ? payload
            : MessagePayload.Borrow(value, codec ?? DefaultCodec, (JsonTypeInfo<T>?)contract, out buffer));
    }

    /// <summary>Encodes a value that is stored or published, so that its type need not be registered.</summary>
    internal (int Number, MessagePayload Payload) EncodeValue<T>(T value) =>
        _byType.ContainsKey(typeof(T)) ? Encode(value) : (MessageTypeNumber.Unregistered, MessagePayload.FromUnregistered(value, DefaultCodec));

    internal T Decode<T>(in MessagePayload payload)
    {
        if (payload.TryReadBuiltInType<T>(out var value))
        {
            return value;
        }

        var isRegistered = _byType.TryGetValue(typeof(T), out var found);
        var codec = found.Codec?.Kind == payload.Kind ? found.Codec : Codec((int)payload.Kind);
        return codec is null
            ? throw new PayloadException($"The payload is {payload.Kind} and cannot be read as {typeof(T)}.")
            : payload.Read(codec, isRegistered ? (JsonTypeInfo<T>?)found.Contract : PayloadContracts.ForUnregistered<T>(codec));
    }

    /// <summary>
    /// Decodes a value from a packet buffer that will be reused, so the bytes are copied first. A struct without references cannot refer to the copy
    /// afterwards, so for such a type the copy can use a pooled array.
    /// </summary>
    internal T Decode<T>(PayloadKind kind, ReadOnlySpan<byte> source)
    {
        if (RuntimeHelpers.IsReferenceOrContainsReferences<T>())
        {
            return Decode<T>(new MessagePayload(kind, source.ToArray()));
        }

        var copy = ArrayPool<byte>.Shared.Rent(source.Length);
        try
        {
            source.CopyTo(copy);
            return Decode<T>(new MessagePayload(kind, copy.AsMemory(0, source.Length)));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    /// <summary>Whether this node can read payloads encoded with a codec.</summary>
    internal bool IsKnownCodec(int codec) => codec is (int)PayloadKind.Bytes or (int)PayloadKind.Text || Codec(codec) is not null;

    private Registration Find<T>() => _byType.TryGetValue(typeof(T), out var found)
        ? found
        : throw new MessageTypeException($"{typeof(T)} is not registered. Give it a number with Register<{typeof(T).Name}>(number) on every node.");

    private IMessageCodec? Codec(int number) => number is >= 0 and <= MaxCodec ? Volatile.Read(ref _codecs[number]) : null;

    private void Add<T>(int number, JsonTypeInfo<T>? contract, IMessageCodec? codec)
    {
        MessageTypeNumber.Checked(number);
        var type = typeof(T);
        var registration = new Registration(number, contract, codec, candidate => Check(candidate, contract));
        registration.Check(codec ?? DefaultCodec);
        lock (_gate)
        {
            if (_byNumber.TryGetValue(number, out var existingType))
            {
                throw new MessageTypeException($"Number {number} is already registered for {existingType}. Choose another number for {type}.");
            }

            if (_byType.TryGetValue(type, out var existing))
            {
                throw new MessageTypeException($"{type} is already registered with number {existing.Number}. Register each type once.");
            }

            if (codec is not null)
            {
                AddCodec(codec);
            }

            _byType[type] = registration;
            _byNumber.Add(number, type);
        }
    }

    private static void Check<T>(IMessageCodec codec, JsonTypeInfo<T>? contract)
    {
        if (MessagePayload.IsBuiltInType<T>())
        {
            return;
        }

        try
        {
            codec.Check(contract);
        }
        catch (PayloadException e)
        {
            throw new MessageTypeException($"{typeof(T)} cannot be registered with codec '{codec.Name}'. {e.Message}", e);
        }
    }

    private readonly record struct Registration(int Number, JsonTypeInfo? Contract, IMessageCodec? Codec, Action<IMessageCodec> Check);
}
