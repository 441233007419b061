using System.Diagnostics;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Orleans.Streaming.Gossip;

/// <summary>The spans of events, by OpenTelemetry's conventions for messaging. An exception of a listener fails no call. Thread-safe.</summary>
internal sealed class StreamTracing(SafeLogger<StreamTracing> logger)
{
    private static readonly ActivitySource Source = new(GossipTracing.SourceName);

    /// <summary>An application that listens only to Orleans also gets its traces continued.</summary>
    private static readonly ActivitySource ApplicationSource = new("Microsoft.Orleans.Application");

    private readonly Action<Exception> _onListenerFailed = GossipTracing.CreateErrorLog(logger);

    /// <summary>Starts the span of a publisher. Returns null without a listener.</summary>
    public Activity? StartSend(string provider, StreamId stream, int events) =>
        Source.HasListeners() ? Start(Source, "send", ActivityKind.Producer, provider, stream, events, parents: []) : null;

    /// <summary>Starts the span of a subscriber. It is a child of the first batch's publisher, and has a link to each.</summary>
    public Activity? StartProcess(QualifiedStreamId stream, EventBatch[] batches)
    {
        if (!Source.HasListeners() && batches[0].Stored.TraceParent is null)
        {
            return null;
        }

        var source = Source.HasListeners() ? Source : ApplicationSource;
        var parents = batches.Select(static batch => ParentOf(batch.Stored)).Where(static parent => parent != default).ToList();
        return Start(source, "process", ActivityKind.Consumer, stream.ProviderName, stream, batches.Sum(static batch => batch.Stored.Count), parents);
    }

    /// <summary>Ends a span when its work has ended.</summary>
    public Task FollowAsync(Activity? span, Task work) => span is null ? work : StopAfterAsync(span, work);

    private async Task StopAfterAsync(Activity span, Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            GossipTracing.Fail(span, e);
            throw;
        }
        finally
        {
            GossipTracing.Stop(span, _onListenerFailed);
        }
    }

    private static ActivityContext ParentOf(StoredBatch batch) =>
        ActivityContext.TryParse(batch.TraceParent, batch.TraceState, isRemote: true, out var parent) ? parent : default;

    private Activity? Start(
        ActivitySource source, string operation, ActivityKind kind, string provider, StreamId stream, int events, List<ActivityContext> parents)
    {
        try
        {
            var (name, key) = StreamNames.Of(stream);
            KeyValuePair<string, object?>[] tags =
            [
                new("messaging.system", "gossip"),
                new("messaging.operation.name", operation),
                new("messaging.operation.type", operation),
                new("messaging.destination.name", name),
                new("gossip.stream.provider", provider),
                new("gossip.stream.key", key),
            ];
            var links = parents.Select(static parent => new ActivityLink(parent));
            var span = source.StartActivity($"{operation} {name}", kind, parents.FirstOrDefault(), tags, links);
            return events > 1 ? span?.SetTag("messaging.batch.message_count", events) : span;
        }
        catch (Exception e)
        {
            _onListenerFailed(e);
            return null;
        }
    }
}
