using Gossip;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The ways of writing that check a value.</summary>
public enum WriteWay
{
    State,
    EntryOfSilo,
    EntryOfWorker,
    EntryAsJson,
    Message,
}

internal static class WriteWays
{
    public static Xunit.TheoryData<WriteWay> All => [.. Enum.GetValues<WriteWay>()];

    /// <summary>Writes a value, and returns its reader. So a refusal differs from a read that fails.</summary>
    public static Func<T> Write<T>(this StateStorage storage, WriteWay way, T value)
    {
        var node = way == WriteWay.EntryOfSilo ? ValueNode.Silo() : ValueNode.Worker();
        node.Types.DefaultCodec = way == WriteWay.EntryAsJson ? JsonCodec.Default : node.Types.DefaultCodec;
        return way switch
        {
            WriteWay.State => Later(storage.Write(value), storage.Read<T>),
            WriteWay.Message => Later(node.Send(value), node.Receive<T>),
            _ => Later(node.Store(value), node.Read<T>),
        };

        static Func<T> Later<TBytes>(TBytes written, Func<TBytes, T> read) => () => read(written);
    }

    public static T Pass<T>(this StateStorage storage, WriteWay way, T value) => storage.Write(way, value)();
}
