using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Operations;
using Gossip.Primitives;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>Carries out the requests of operators and publishers for the partitions that this silo reads of one provider. Thread-safe.</summary>
internal sealed class BacklogCommands(string provider, DeliveryHost host, Serializer serializer, StreamLog log)
{
    /// <summary>The most bytes of JSON in one reply, which must fit a message.</summary>
    private const int MaxShownBytes = 2 * 1024 * 1024;

    private static readonly JsonSerializerOptions Json = new()
    {
        IncludeFields = true,
        ReferenceHandler = ReferenceHandler.IgnoreCycles,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <summary>A skip or a discard has only changed the engine when this returns.</summary>
    public BacklogReply Run(BacklogRequest request, string sender)
    {
        switch (request.Verb)
        {
            case BacklogVerb.Blame:
                var minBytes = BacklogGuard.StreamLimitOf(request.MaxBacklog);
                return new() { Holders = host.Run((engine, now) => BacklogReport.ListHolders(engine, minBytes, now - BacklogGuard.LateAfter)) };
            case BacklogVerb.Show:
                return Show(request);
            case BacklogVerb.Skip or BacklogVerb.Discard:
                var removed = host.Run((engine, now) => request.Verb == BacklogVerb.Skip ? Skip(engine, now, request) : Discard(engine, now, request));
                log.OnDiscarded(request, sender, removed.Sum(static each => each.Events));
                return Describe(removed, request.Limit);
            default:
                return Describe(host.Run((engine, _) => BacklogReport.List(engine, request)), request.Limit);
        }
    }

    private static List<WaitingQueue> Skip(DeliveryEngine engine, Instant now, BacklogRequest request)
    {
        var found = BacklogReport.List(engine, request).FindAll(each => each.Queue is not null && each.First.First == request.First);
        found.ForEach(each => engine.Skip(now, each.Queue!));
        return found.ConvertAll(static each => each with { Events = 1, Bytes = each.First.Batch.Stored.Size / each.First.Batch.Stored.Count });
    }

    private static List<WaitingQueue> Discard(DeliveryEngine engine, Instant now, BacklogRequest request)
    {
        var found = request is { Namespace: null, Subscriber: null } ? [] : BacklogReport.List(engine, request);
        found.ForEach(each => engine.Discard(now, each.Stream, each.Queue));
        return found;
    }

    private BacklogReply Describe(List<WaitingQueue> found, int limit) => new()
    {
        Streams = [.. found.OrderBy(static each => each.Since).Take(limit).Select(each => each.ToRow(provider))],
        Namespaces = BacklogSum.Join(found.Select(each => each.ToSum(provider))),
    };

    private BacklogReply Show(BacklogRequest request)
    {
        List<WaitingQueue> found = [];
        var undelivered = host.Run((engine, _) =>
        {
            found = request.Stream is null ? [] : BacklogReport.List(engine, request);
            return found.SelectMany(each => ListBatches(each).Take(request.Limit).Select(batch => (Owed: batch, each.Queue?.Subscriber))).ToList();
        });
        var events = undelivered.GroupBy(static each => each.Owed.Batch).OrderBy(static batch => (batch.Key.Entry.Place, batch.Key.Index))
            .SelectMany(batch => ListEvents(batch.Key, [.. batch]))
            .SkipWhile(each => request.First is not null && each.Token != request.First);
        var reply = Describe(found, request.Limit);
        var bytes = 0;
        reply.Events = [.. events.Take(request.Limit).TakeWhile(each => (bytes += each.Value?.GetRawText().Length ?? 0) <= MaxShownBytes)];
        return reply;

        static IEnumerable<UndeliveredBatch> ListBatches(WaitingQueue waiting) =>
            waiting.Queue?.Batches ?? waiting.Stream.Unaddressed.Select(static batch => new UndeliveredBatch(batch));
    }

    private IEnumerable<BacklogEvent> ListEvents(PendingBatch batch, List<(UndeliveredBatch Owed, Subscriber? Subscriber)> waiting)
    {
        var (values, error) = Try(() => batch.Stored.ReadEvents(serializer));
        for (var index = waiting.Min(static each => each.Owed.Skipped); index < batch.Stored.Count; index++)
        {
            string[] subscribers = [.. waiting.Where(each => each.Owed.Skipped <= index).Select(static each => each.Subscriber?.ToString()).OfType<string>()];
            var known = new BacklogEvent(
                provider, waiting[0].Owed.TokenAt(index), batch.Entry.PublishedAt, subscribers, batch.Stored.Types, Value: null, error);
            yield return values is null ? known : WithValue(known, values[index]);
        }
    }

    private static BacklogEvent WithValue(BacklogEvent known, object? value)
    {
        var (json, error) = Try<JsonElement?>(() => JsonSerializer.SerializeToElement(value, Json));
        var isTooLarge = json?.GetRawText().Length > MaxShownBytes;
        return known with { Type = StoredBatch.NameTypes([value]), Value = isTooLarge ? null : json, Error = isTooLarge ? "It is too large to show." : error };
    }

    /// <summary>The application's code runs here, and this silo may lack its types.</summary>
    private static (T? Result, string? Error) Try<T>(Func<T> read)
    {
        try
        {
            return (read(), null);
        }
        catch (Exception e)
        {
            return (default, $"This silo cannot show it. {StreamLog.Describe(e)}");
        }
    }
}
