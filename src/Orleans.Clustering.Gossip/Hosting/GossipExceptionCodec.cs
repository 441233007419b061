using System.Buffers;
using Gossip;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Serializers;
using Orleans.Serialization.WireProtocol;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets the library's exceptions travel from a grain to its caller. They are written in Orleans' own format for exceptions, so the receiver needs neither
/// this codec nor the library.
/// </summary>
/// <remarks>
/// Listing the types in <see cref="ExceptionSerializationOptions"/> is not enough. Orleans would name their assembly, and a receiver without it would fail
/// with a <see cref="TypeLoadException"/>. Also, one inner exception that Orleans cannot write would fail the whole response.
/// </remarks>
internal sealed class GossipExceptionCodec(ExceptionCodec orleans) : IGeneralizedCodec
{
    public bool IsSupportedType(Type type) =>
        type.IsAssignableTo(typeof(GossipException)) || (type.IsAssignableTo(typeof(Exception)) && type.Assembly == typeof(GossipException).Assembly);

    /// <summary>Writes the fields that <see cref="ExceptionCodec"/> reads. A cause of a foreign type becomes a plain exception that names the type.</summary>
    public void WriteField<TBufferWriter>(ref Writer<TBufferWriter> writer, uint fieldIdDelta, Type? expectedType, object? value)
        where TBufferWriter : IBufferWriter<byte>
    {
        if (value is not Exception error)
        {
            ReferenceCodec.WriteNullReference(ref writer, fieldIdDelta);
            return;
        }

        // A receiver refuses the name of a type that it does not know, unless the name ends like this.
        var type = error.GetType();
        var keepsType = (IsSupportedType(type) || orleans.IsSupportedType(type)) && type.Name.EndsWith(nameof(Exception), StringComparison.Ordinal);
        ReferenceCodec.MarkValueField(writer.Session);
        writer.WriteStartObject(fieldIdDelta, expectedType!, typeof(ExceptionCodec));
        StringCodec.WriteField(ref writer, 0, (keepsType ? type : typeof(Exception)).FullName!);
        StringCodec.WriteField(ref writer, 1, keepsType || type == typeof(Exception) ? error.Message : $"{type}: {error.Message}");
        StringCodec.WriteField(ref writer, 1, error.StackTrace!); // the codec accepts null
        WriteField(ref writer, 1, typeof(Exception), error.InnerException);
        Int32Codec.WriteField(ref writer, 1, error.HResult);
        if (orleans.GetDataProperty(error)?.Where(static item => IsPlain(item.Key) && IsPlain(item.Value)).ToDictionary() is { } data)
        {
            writer.Session.CodecProvider.GetCodec<Dictionary<object, object?>>().WriteField(ref writer, 1, data.GetType(), data);
        }

        writer.WriteEndObject();
    }

    public object ReadValue<TInput>(ref Reader<TInput> reader, Field field) => ((IFieldCodec)orleans).ReadValue(ref reader, field)!;

    private static bool IsPlain(object? value) => value is string or bool or int or long;
}
