namespace Orleans.Streaming.Gossip;

/// <summary>The texts by which operators see and choose a stream.</summary>
internal static class StreamNames
{
    /// <summary>Orleans also writes a missing namespace as "null".</summary>
    public static string NamespaceOf(StreamId stream) => stream.GetNamespace() ?? "null";

    public static (string Namespace, string Key) Of(StreamId stream) => (NamespaceOf(stream), stream.GetKeyAsString());
}
