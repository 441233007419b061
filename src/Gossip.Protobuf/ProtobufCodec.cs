using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;

namespace Gossip;

/// <summary>
/// Encodes and decodes Protocol Buffers messages, using the classes that <c>protoc</c> generates. Register each class with
/// <see cref="ProtobufMessageTypes.RegisterProtobuf{T}"/>. Thread-safe.
/// </summary>
public sealed class ProtobufCodec : IMessageCodec
{
    private readonly ConcurrentDictionary<Type, Func<IMessage>> _factories = new();

    private ProtobufCodec()
    {
    }

    /// <summary>Gets the codec.</summary>
    public static ProtobufCodec Default { get; } = new();

    /// <inheritdoc/>
    public PayloadKind Kind => PayloadKind.Protobuf;

    /// <inheritdoc/>
    public string Name => "protobuf";

    /// <summary>Adds a type that the codec can read. <see cref="ProtobufMessageTypes.RegisterProtobuf{T}"/> calls it.</summary>
    /// <typeparam name="T">The type of the message.</typeparam>
    public void Add<T>()
        where T : class, IMessage<T>, new() => _factories[typeof(T)] = static () => new T();

    /// <inheritdoc/>
    [UnconditionalSuppressMessage("Trimming", "IL2091", Justification = "The parser of each generated type calls its constructor, so trimming keeps it.")]
    public void Check<T>(JsonTypeInfo<T>? contract)
    {
        if (!typeof(IMessage).IsAssignableFrom(typeof(T)) || typeof(T).IsInterface)
        {
            throw NotProtobufError<T>();
        }

        _factories.TryAdd(typeof(T), static () => (IMessage)Activator.CreateInstance<T>()!);
    }

    /// <inheritdoc/>
    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract)
    {
        if (value is not IMessage message)
        {
            throw NotProtobufError<T>();
        }

        EnsureRequiredFields<T>(message);
        message.WriteTo(output);
    }

    /// <inheritdoc/>
    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract)
    {
        if (!_factories.TryGetValue(typeof(T), out var factory))
        {
            throw new PayloadException($"{typeof(T)} is unknown to ProtobufCodec. Register it with RegisterProtobuf.");
        }

        var message = factory();
        try
        {
            message.MergeFrom(new ReadOnlySequence<byte>(encoded));
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new PayloadException($"The payload does not fit {typeof(T)}: {e.Message}", e);
        }

        EnsureRequiredFields<T>(message);
        return (T)message;
    }

    /// <summary>
    /// Throws if a required field is missing. Google.Protobuf for .NET does not check this when it writes or reads, but the libraries for most other
    /// languages do.
    /// </summary>
    private static void EnsureRequiredFields<T>(IMessage message)
    {
        if (!HasRequiredFields(message))
        {
            throw new PayloadException(
                $"A message of {typeof(T)} lacks a field that its .proto file marks as required. Set all required fields before you send it.");
        }
    }

    private static bool HasRequiredFields(IMessage message)
    {
        try
        {
            return message.IsInitialized();
        }
        catch (Exception e) when (e is ArgumentNullException or InvalidCastException)
        {
            return true; // skip the check: IsInitialized() throws for messages with proto2 groups
        }
    }

    private static PayloadException NotProtobufError<T>() => new($"{typeof(T)} is not a Protocol Buffers message. Register it with another codec.");
}
