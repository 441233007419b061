using System.Buffers;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>What a value is written or read for, beyond its bytes.</summary>
[Flags]
internal enum EncodingOptions
{
    None = 0,

    /// <summary>A later release of the application reads it.</summary>
    Stored = 1,

    /// <summary>Its first object gets a <see cref="StoredClass"/>.</summary>
    NamesClass = 2,

    /// <summary>The writer can choose Orleans' form instead, which holds comparers and long numbers in a way that all releases read.</summary>
    HasOrleansForm = 4,

    /// <summary>It may be passed to a grain, and Orleans cannot write the comparers that resist chosen keys.</summary>
    ForGrainCalls = 8,

    /// <summary>The application has chosen the codec for its type, and so accepts what that makes of comparers, objects and parsed JSON.</summary>
    Chosen = 16,
}

/// <summary>How a codec writes the values of a type.</summary>
internal enum ConverterKind
{
    /// <summary>As one number, text or time, which is exact.</summary>
    Scalar,

    /// <summary>As its JSON contract says.</summary>
    ByContract,

    /// <summary>By its attributes of MessagePack-CSharp.</summary>
    ByAttributes,

    /// <summary>By a converter or formatter of the application.</summary>
    Converted,

    /// <summary>By the value, because the declared type says nothing.</summary>
    Untyped,
}

/// <summary>A codec of this library that finds an object's members in its JSON contract.</summary>
internal interface IContractCodec : IMessageCodec
{
    CodecContracts ContractsOf(JsonTypeInfo? root);

    /// <summary>Writes a value, and does not read it back.</summary>
    void Write<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract, EncodingOptions options);

    T Read<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract, EncodingOptions options);
}
