using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Writes objects as a grain call does.</summary>
internal sealed class OrleansCodec(IServiceProvider services) : IMessageCodec
{
    public PayloadKind Kind => PayloadKind.Orleans;

    public string Name => "orleans";

    /// <summary>Resolved at its first use, because codecs can need services that depend on the node.</summary>
    private Serializer Serializer => field ??= services.GetRequiredService<Serializer>();

    private RootTypeNames Names => field ??= new(Serializer.SessionPool);

    public void Check<T>(JsonTypeInfo<T>? contract)
    {
        try
        {
            Check(typeof(T));
        }
        catch (Exception e) when (e is not PayloadException)
        {
            throw new PayloadException($"Orleans' serializer cannot write {typeof(T)}: {e.Message}", e);
        }
    }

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
            return Serializer.Deserialize<T>(Names.WithOwnAssembly(encoded.Span, typeof(T)))
                ?? throw new PayloadException($"The payload is null instead of {typeof(T)}.");
        }
        catch (Exception e) when (e is not PayloadException)
        {
            // The cause is not attached, because its text can quote what the other node sent.
            var cause = string.Concat(e.Message.Take(1000).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));
            var unknownType = e is TypeLoadException ? new TypeLoadException(cause) : null; // the node then tries the value's other form
            throw new PayloadException($"Orleans' serializer cannot read the payload as {typeof(T)} ({e.GetType().Name}): {cause}", unknownType);
        }
    }

    /// <summary>Orleans looks for the codec of a collection's elements only when it writes one.</summary>
    private void Check(Type type)
    {
        if (!Serializer.CanSerialize(type))
        {
            throw new PayloadException($"Orleans' serializer cannot write {type}. Mark it with [GenerateSerializer].");
        }

        if (type.IsArray)
        {
            Check(type.GetElementType()!);
        }
        else if (type.Namespace.AsSpan().StartsWith("System."))
        {
            Array.ForEach(type.GenericTypeArguments, Check);
        }
    }
}
