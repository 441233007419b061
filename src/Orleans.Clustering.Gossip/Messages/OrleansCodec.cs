using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Writes objects as a grain call does. The node uses it for those that its default codec cannot carry whole.</summary>
internal sealed class OrleansCodec(IServiceProvider services) : IMessageCodec
{
    public PayloadKind Kind => PayloadKind.Orleans;

    public string Name => "orleans";

    /// <summary>Resolved at its first use, because codecs can need services that depend on the node.</summary>
    private Serializer Serializer => field ??= services.GetRequiredService<Serializer>();

    public void Encode<T>(IBufferWriter<byte> output, T value, JsonTypeInfo<T>? contract)
    {
        try
        {
            Serializer.Serialize(value, output);
        }
        catch (Exception e)
        {
            throw new PayloadException($"Orleans' serializer cannot write {typeof(T)}: {e.Message}", e);
        }
    }

    public T Decode<T>(ReadOnlyMemory<byte> encoded, JsonTypeInfo<T>? contract)
    {
        try
        {
            return Serializer.Deserialize<T>(encoded.Span) ?? throw new PayloadException($"The payload is null instead of {typeof(T)}.");
        }
        catch (Exception e) when (e is not PayloadException)
        {
            // The cause is not attached, because its text can quote what the other node sent.
            var cause = string.Concat(e.Message.Take(1000).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));
            throw new PayloadException($"Orleans' serializer cannot read the payload as {typeof(T)} ({e.GetType().Name}): {cause}");
        }
    }
}
