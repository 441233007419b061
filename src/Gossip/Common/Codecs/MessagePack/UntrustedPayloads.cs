using System.Runtime.CompilerServices;
using MessagePack;

namespace Gossip.Codecs;

/// <summary>
/// Protects a node from malicious payloads. It applies <see cref="MessagePackSecurity.UntrustedData"/>, and limits the memory that decoded objects may take,
/// which MessagePack-CSharp does not do.
/// </summary>
internal static class UntrustedPayloads
{
    /// <summary>The memory in bytes that the objects of a payload may always take, however small the payload is.</summary>
    private const long BaseMemoryBudget = 32 * 1024 * 1024;

    /// <summary>
    /// The additional memory in bytes that the objects may take for each byte of the payload. Ordinary messages made of small objects need about a third of
    /// this.
    /// </summary>
    private const int MemoryPerByte = 16;

    private const int MapSize = 100; // the bytes of memory that an empty dictionary and its reference take
    private const int ArraySize = 40;

    /// <summary>
    /// Gets the security settings for MessagePack-CSharp formatters. If the user's options trust the data, settings for untrusted data are used instead,
    /// because payloads come from the network. Limits that the user has set are kept.
    /// </summary>
    public static MessagePackSecurity GetSecurity(MessagePackSerializerOptions? serializerOptions, int maxDepth)
    {
        var configured = serializerOptions?.Security ?? MessagePackSecurity.TrustedData;
        var depth = configured.MaximumObjectGraphDepth == MessagePackSecurity.TrustedData.MaximumObjectGraphDepth
            ? maxDepth
            : configured.MaximumObjectGraphDepth;
        var security = (configured.HashCollisionResistant ? configured : PayloadSecurity.Default).WithMaximumObjectGraphDepth(depth);
        try
        {
            return KeepDecompressedSize(configured, security);
        }
        catch (MissingMethodException)
        {
            return security; // the first releases of MessagePack-CSharp 3 have no such limit
        }
    }

    /// <summary>
    /// Refuses a payload whose objects would take far more memory than its size justifies. An empty map takes 1 byte in the payload, but about 100
    /// bytes of memory.
    /// </summary>
    /// <param name="reader">The reader at the start of the payload. It is not advanced.</param>
    /// <param name="size">The size of the payload in bytes.</param>
    /// <exception cref="PayloadException">The objects would take too much memory, or the payload is truncated.</exception>
    public static void CheckMemory(in MessagePack.MessagePackReader reader, long size)
    {
        if (size * MapSize <= BaseMemoryBudget)
        {
            return;
        }

        var peekReader = new MessagePackReader(reader.CreatePeekReader(), int.MaxValue);
        var remainingBudget = BaseMemoryBudget + (size * MemoryPerByte);
        while (!peekReader.End && remainingBudget >= 0)
        {
            switch (peekReader.NextType)
            {
                case MessagePackType.Map:
                    _ = peekReader.ReadMapHeader();
                    remainingBudget -= MapSize;
                    break;
                case MessagePackType.Array:
                    _ = peekReader.ReadArrayHeader();
                    remainingBudget -= ArraySize;
                    break;
                default:
                    peekReader.Skip();
                    break;
            }
        }

        if (remainingBudget < 0)
        {
            throw new PayloadException(
                $"The payload has {size} bytes, but its many small objects would take more than {(BaseMemoryBudget + (size * MemoryPerByte)) >> 20} MiB. "
                + "Send fewer or larger objects, or send the data as bytes.");
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // so that the caller can catch a missing method
    private static MessagePackSecurity KeepDecompressedSize(MessagePackSecurity configured, MessagePackSecurity security) =>
        configured.MaximumDecompressedSize == MessagePackSecurity.TrustedData.MaximumDecompressedSize
            ? security
            : security.WithMaximumDecompressedSize(configured.MaximumDecompressedSize);
}
