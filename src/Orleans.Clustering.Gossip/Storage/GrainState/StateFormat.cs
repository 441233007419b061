using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Converts between grain state and the value of its entry. The output of the silo's default serializer is stored as it is. Each other form
/// begins with a mark, because a serializer that is given another's output may return an empty state without an error.
/// </summary>
internal sealed class StateFormat(string storage, IGrainStorageSerializer chosen, IServiceProvider services)
{
    private readonly IGrainStorageSerializer _default = services.GetRequiredService<IGrainStorageSerializer>();
    private readonly IGrainStorageSerializer _json = CreateJson(services);
    private readonly OrleansGrainStorageSerializer _binary = ActivatorUtilities.CreateInstance<OrleansGrainStorageSerializer>(services);

    /// <summary>The byte after the mark.</summary>
    private enum Format : byte
    {
        /// <summary>The output of the storage's own serializer.</summary>
        Chosen = 1,

        /// <summary>The subscriptions of a stream, in Orleans' binary format and packed by <see cref="SubscriptionPacker"/>.</summary>
        Subscriptions = 2,
    }

    /// <summary>The start of a marked value. Neither UTF-8 nor Orleans' binary format can begin with its first byte.</summary>
    private static ReadOnlySpan<byte> Mark => [0xFF, (byte)'G', (byte)'S', 0xFE];

    private IGrainStorageSerializer Unmarked => _default.GetType() == typeof(JsonGrainStorageSerializer) ? _json : _default;

    public ReadOnlyMemory<byte> Write<T>(GrainId grain, T state)
    {
        if (CanCompact<T>())
        {
            return Marked(Format.Subscriptions, SubscriptionPacker.Pack(grain, _binary.Serialize(state)));
        }

        if (ReferenceEquals(chosen, _default))
        {
            return Unmarked.Serialize(state);
        }

        return Marked(Format.Chosen, chosen.Serialize(state));
    }

    /// <summary>Decodes a state.</summary>
    /// <exception cref="PayloadException">The value has a form that this silo cannot read.</exception>
    public T? Read<T>(GrainId grain, ReadOnlyMemory<byte> value)
    {
        if (value.Length <= Mark.Length || !value.Span.StartsWith(Mark))
        {
            return ReadUnmarked<T>(new BinaryData(value));
        }

        var body = value[(Mark.Length + 1)..];
        return (Format)value.Span[Mark.Length] switch
        {
            Format.Subscriptions => _binary.Deserialize<T>(SubscriptionPacker.Unpack(grain, body.Span)),
            Format.Chosen when !ReferenceEquals(chosen, _default) => chosen.Deserialize<T>(body),
            Format.Chosen => throw new PayloadException(
                $"The state of grain {grain} was written by a serializer that was chosen for the storage '{storage}', but this silo has none. "
                + $"Set {nameof(GossipGrainStorageOptions.GrainStorageSerializer)} in AddGossipGrainStorage, or SerializerKey in the configuration."),
            _ => throw new PayloadException($"The state of grain {grain} was written by a newer version of the library. Upgrade this silo."),
        };
    }

    /// <summary>An application with contracts of its own has chosen its serializer.</summary>
    private static IGrainStorageSerializer CreateJson(IServiceProvider services) =>
        services.GetRequiredService<IOptions<OrleansJsonSerializerOptions>>().Value.JsonSerializerSettings is { ContractResolver: null } settings
            ? new StateSerializer(settings)
            : ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services);

    private static byte[] Marked(Format form, ReadOnlySpan<byte> body) => [.. Mark, (byte)form, .. body];

    /// <summary>Whether a state has a compact form. A serializer of the application is never bypassed, because it may encrypt.</summary>
    private bool CanCompact<T>() =>
        typeof(T).FullName is "Orleans.Streams.PubSubGrainState" && chosen.GetType().Assembly == typeof(JsonGrainStorageSerializer).Assembly;

    private T? ReadUnmarked<T>(BinaryData value)
    {
        try
        {
            return Unmarked.Deserialize<T>(value);
        }
        catch (Exception) when (_default is not JsonGrainStorageSerializer && value.ToMemory().Span.StartsWith("{\"$"u8))
        {
            // The application has replaced the silo's default since Orleans' JSON serializer wrote this state, which begins with its $id or $type.
            return _json.Deserialize<T>(value);
        }
    }
}
