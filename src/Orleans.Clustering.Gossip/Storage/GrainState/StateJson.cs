using System.Runtime.CompilerServices;
using Gossip.Codecs;
using Microsoft.Extensions.ObjectPool;
using Newtonsoft.Json;

namespace Orleans.Clustering.Gossip;

/// <summary>Writes and reads the bytes of Orleans' <c>JsonGrainStorageSerializer</c>, with reused serializers and buffers. Thread-safe.</summary>
internal sealed class StateJson(JsonSerializerSettings settings) : IPooledObjectPolicy<JsonSerializer>
{
    private ObjectPool<JsonSerializer> Serializers => field ??= new DefaultObjectPool<JsonSerializer>(this);

    public BinaryData Write<T>(T? state)
    {
        var serializer = Serializers.Get();
        using var text = new PooledTextWriter();
        using (var writer = new DepthLimitedWriter(text, typeof(T), settings.MaxDepth) { ArrayPool = CharPool.Shared, CloseOutput = false })
        {
            writer.Formatting = serializer.Formatting;
            serializer.Serialize(writer, state, typeof(T));
        }

        Serializers.Return(serializer);
        return new(text.ToUtf8());
    }

    public T? Read<T>(ReadOnlyMemory<byte> stored)
    {
        if (stored.Span.Trim(" \t\r\n"u8).IsEmpty)
        {
            return default;
        }

        var serializer = Serializers.Get();
        using var reader = new TypedValueReader(new PooledTextReader(stored.Span)) { ArrayPool = CharPool.Shared };
        var state = serializer.Deserialize<T>(reader);
        Serializers.Return(serializer);
        return state;
    }

    JsonSerializer IPooledObjectPolicy<JsonSerializer>.Create()
    {
        var serializer = JsonSerializer.CreateDefault(settings);
        serializer.CheckAdditionalContent = true;
        if (settings is { ReferenceResolverProvider: null, EqualityComparer: null })
        {
            serializer.ReferenceResolver = new ObjectIds();
        }

        return serializer;
    }

    /// <summary>Only our own table of references can be emptied.</summary>
    bool IPooledObjectPolicy<JsonSerializer>.Return(JsonSerializer obj) => obj.ReferenceResolver is ObjectIds ids && ids.TryClear();

    /// <summary>Refuses what no reader would take, before a long chain overflows the stack.</summary>
    private sealed class DepthLimitedWriter(TextWriter text, Type root, int? maxDepth) : JsonTextWriter(text)
    {
        public override void WriteStartObject()
        {
            base.WriteStartObject();
            CheckDepth();
        }

        public override void WriteStartArray()
        {
            base.WriteStartArray();
            CheckDepth();
        }

        private void CheckDepth()
        {
            if (Top > maxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            {
                throw ValueDepth.TooDeep(root, Top - 1);
            }
        }
    }

    /// <summary>
    /// Newtonsoft.Json turns each text that looks like a time into a <see cref="DateTime"/>, even where <see cref="LosslessJsonConverter"/> has named its type.
    /// </summary>
    private sealed class TypedValueReader(TextReader text) : JsonTextReader(text)
    {
        private string _lastText = "";

        private bool IsBeforeTypedText => this is { TokenType: JsonToken.PropertyName, Value: "$value" }
            && _lastText.Split(',')[0] is "System.String" or "System.DateTimeOffset";

        public override bool Read()
        {
            var usual = DateParseHandling;
            DateParseHandling = IsBeforeTypedText ? DateParseHandling.None : usual;
            var hasToken = base.Read();
            DateParseHandling = usual;
            if (this is { TokenType: JsonToken.String, Value: string found })
            {
                _lastText = found;
            }

            return hasToken;
        }
    }
}
