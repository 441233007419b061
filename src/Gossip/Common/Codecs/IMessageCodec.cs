using System.Buffers;
using System.Text.Json.Serialization.Metadata;

namespace Gossip;

/// <summary>
/// Writes objects as bytes, and reads them back. Call <see cref="MessageTypeRegistry.AddCodec"/> on every node that can receive messages encoded with the
/// codec. Implementations must be thread-safe.
/// </summary>
public interface IMessageCodec
{
    /// <summary>
    /// Gets the number that identifies the codec in messages. It must be the same on all nodes. For your own codecs, use numbers from
    /// <see cref="MessageTypeRegistry.FirstUserCodec"/> to <see cref="MessageTypeRegistry.MaxCodec"/>.
    /// </summary>
    PayloadKind Kind { get; }

    /// <summary>Gets the name of the codec, for errors and logs.</summary>
    string Name { get; }

    /// <summary>
    /// Checks whether objects of a type can be written and read back. This method is called when the type is registered. The default implementation accepts
    /// every type.
    /// </summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="contract">The JSON metadata that the type was registered with, or null.</param>
    /// <exception cref="PayloadException">The type cannot be sent. The message names the member and the remedy.</exception>
    void Check<T>(JsonTypeInfo<T>? contract)
    {
    }

    /// <summary>Writes an object.</summary>
    /// <typeparam name="T">The registered type of the object.</typeparam>
    /// <param name="output">The buffer to write to.</param>
    /// <param name="value">The object.</param>
    /// <param name="contract">The JSON metadata that the type was registered with, or null. A codec can ignore it.</param>
    /// <exception cref="PayloadException">The object cannot be written.</exception>
    void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract);

    /// <summary>Reads an object from untrusted bytes.</summary>
    /// <typeparam name="T">The registered type of the object.</typeparam>
    /// <param name="encoded">The bytes. They do not change after the call, so the object can refer to them without copying.</param>
    /// <param name="contract">The JSON metadata that the type was registered with, or null.</param>
    /// <returns>The object, never null.</returns>
    /// <exception cref="PayloadException">The bytes are not a valid object of the type.</exception>
    T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract);
}
