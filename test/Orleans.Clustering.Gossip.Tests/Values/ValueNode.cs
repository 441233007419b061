using Gossip;
using Gossip.Coordination;
using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Writes and reads values as a node does, without a network.</summary>
internal sealed class ValueNode
{
    public static ServiceProvider OrleansServices { get; } = new ServiceCollection().AddSerializer().BuildServiceProvider();

    public MessageTypeRegistry Types { get; } = new();

    public static ValueNode Worker() => new();

    public static ValueNode Silo()
    {
        var node = new ValueNode();
        node.Types.AddCodec(new OrleansCodec(OrleansServices));
        return node;
    }

    /// <summary>Gets the bytes that travel.</summary>
    public MessagePayload Send<T>(T value) => BundleFormat.Close(Types.Encode(value).Payload);

    public T Receive<T>(MessagePayload sent) => Types.Decode<T>(BundleFormat.Open(sent.Kind, sent.Encoded));

    /// <summary>Gets the bytes that the voters keep.</summary>
    public MessagePayload Store<T>(T value)
    {
        var entry = (SetEntry)new StoreTransaction(new StoreValueEncoder(Types)).Set("key", value).Build().Edits[0];
        return new(entry.Kind, entry.Value);
    }

    public T Read<T>(MessagePayload stored) => StoreEntry.Create("key", stored, 1, Types).Read<T>();

    public T Pass<T>(T value) => Read<T>(Store(value));
}
