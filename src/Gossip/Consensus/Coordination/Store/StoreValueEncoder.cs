using System.Globalization;
using Gossip.Messaging;

namespace Gossip.Coordination;

/// <summary>Encodes the values of entries. Thread-safe.</summary>
internal sealed class StoreValueEncoder
{
    private readonly MessageTypeRegistry _types;

    public StoreValueEncoder(MessageTypeRegistry types)
    {
        _types = types;
        types.StoreLimit = new(GossipStore.MaxValueSize, nameof(GossipStore.MaxValueSize));
    }

    /// <summary>A whole number becomes text, which an increment can change, unless its type is registered.</summary>
    public MessagePayload Encode<T>(T value)
    {
        if (value is sbyte or byte or short or ushort or int or uint or long or (ulong and <= (ulong)long.MaxValue) && _types.NumberOrNull<T>() is null)
        {
            return MessagePayload.FromText(string.Create(CultureInfo.InvariantCulture, $"{value}"));
        }

        try
        {
            return _types.EncodeValue(value, ValuePurpose.Stored).Payload;
        }
        catch (MessageTooLargeException)
        {
            throw CoordinationLimitException.Beyond(
                $"A value of {typeof(T)}", GossipStore.MaxValueSize, "An object counts each time that it is referenced. Split the value into several entries.");
        }
    }
}
