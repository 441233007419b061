namespace Gossip;

/// <summary>
/// The encoding of a payload. Each value is the number that identifies the codec on the wire. Numbers from <see cref="MessageTypeRegistry.FirstUserCodec"/>
/// upwards belong to the application's own codecs, and have no names here.
/// </summary>
public enum PayloadKind
{
    /// <summary>Bytes without an encoding.</summary>
    Bytes = 1,

    /// <summary>UTF-8 text.</summary>
    Text = 2,

    /// <summary>JSON in UTF-8.</summary>
    Json = 3,

    /// <summary>MessagePack, see <see cref="MessagePackCodec"/>.</summary>
    MessagePack = 4,

    /// <summary>Protocol Buffers, with the package Orleans.Gossip.Protobuf.</summary>
    Protobuf = 5,

    /// <summary>Orleans' serializer. Silos and Orleans clients use it for objects that the default codec cannot carry whole, and only they read it.</summary>
    Orleans = 6,
}
