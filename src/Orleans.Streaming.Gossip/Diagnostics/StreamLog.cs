using Gossip.Operations;
using Gossip.Primitives;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>The log of one provider. Thousands of streams can fail at a time, so its rate is limited. Thread-safe.</summary>
internal sealed partial class StreamLog(string provider, IServiceProvider services)
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly ILogger _logger = new SafeLogger(services.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.Streaming"));
    private readonly Serializer _serializer = services.GetRequiredService<Serializer>();
    private readonly Throttle _deliveries = new(TimeProvider.System, Period, count: 20);
    private readonly Throttle _others = new(TimeProvider.System, Period, count: 10);

    /// <summary>Describes the error of a delivery in one line.</summary>
    public static string Describe(Exception error)
    {
        var text = Clean($"{error.GetType().Name}: {error.Message}");
        return error switch
        {
            _ when OrleansInternals.IsRefusedToken(error) => $"{text} These streams are not rewindable: pass no token to ResumeAsync or SubscribeAsync.",
            SerializerException => $"{text} Check that the subscriber's silo has the event's type.",
            _ => text,
        };
    }

    /// <summary>Logs the first failure of a call, the second, the fourth, and so on.</summary>
    public void OnRepeated(RetriedCall call)
    {
        if (!int.IsPow2(call.Failures) || !_deliveries.TryAcquire())
        {
            return;
        }

        var stream = NameOf(call.Stream.Id);
        if (call is Delivery delivery)
        {
            var type = TypesOf(delivery.Batches[0].Batch.Stored);
            LogWaiting(type, stream, Clean($"{delivery.Queue.Subscriber}"), call.Failures, Describe(call.Error!), call.Failures == 1 ? call.Error : null);
        }
        else
        {
            LogUnaddressed(stream, Describe(call.Error!));
        }
    }

    public void OnClientDropped(Delivery delivery)
    {
        if (_others.TryAcquire())
        {
            LogClientDropped(Clean($"{delivery.Queue.Subscriber}"), NameOf(delivery.Stream.Id));
        }
    }

    public void OnFilterFailed(StreamId stream, Exception error)
    {
        if (_others.TryAcquire())
        {
            LogFilterFailed(NameOf(stream), error);
        }
    }

    public void OnDiscarded(BacklogRequest request, string sender, long events)
    {
        if (events > 0)
        {
            var stream = Clean($"{provider}/{request.Namespace ?? "*"}/{request.Stream ?? "*"}");
            LogDiscarded(Clean(sender), events, stream, Clean(request.Subscriber ?? "*"));
        }
    }

    public void OnForgotten(string grainClass, string sender) => LogForgotten(Clean(sender), Clean(grainClass));

    public void OnUnreadable(string key, Exception error) => LogUnreadable(key, error);

    /// <summary>Returns the text for the health check.</summary>
    public string OnJobFailed(string job, Exception error)
    {
        var problem = $"The stream provider '{provider}' cannot {job}, and keeps trying. {Describe(error)}";
        if (_others.TryAcquire())
        {
            LogJobFailed(problem, error);
        }

        return problem;
    }

    private static string Clean(string text) => UntrustedText.Clean(text, UntrustedText.MaxLength);

    private string NameOf(StreamId stream) => Clean($"{provider}/{stream}");

    private string TypesOf(StoredBatch batch)
    {
        try
        {
            return Clean(batch.Types ?? StoredBatch.NameTypes(batch.ReadEvents(_serializer)));
        }
        catch (Exception)
        {
            return "(unknown to this silo)";
        }
    }

    [LoggerMessage(980, LogLevel.Error, "The events in the entry '{Key}' cannot be read, and stay in the backlog. Update this silo, or delete the entry.")]
    private partial void LogUnreadable(string key, Exception error);

    [LoggerMessage(981, LogLevel.Warning,
        "An event of type {EventType} in the stream '{Stream}' waits for the subscriber {Subscriber}. Attempt {Failures} has failed. {Reason} "
        + "The delivery is repeated. To give up on the event, run `gossip streams skip`.")]
    private partial void LogWaiting(string eventType, string stream, string subscriber, int failures, string reason, Exception? error);

    [LoggerMessage(
        982, LogLevel.Warning, "The events of the stream '{Stream}' wait, because its subscriptions cannot be read. Check the PubSubStore. {Reason}")]
    private partial void LogUnaddressed(string stream, string reason);

    [LoggerMessage(983, LogLevel.Warning, "Orleans has dropped the client {Subscriber}, so its subscription to the stream '{Stream}' has ended.")]
    private partial void LogClientDropped(string subscriber, string stream);

    [LoggerMessage(984, LogLevel.Warning, "The filter of the stream '{Stream}' has failed, so the event is delivered.")]
    private partial void LogFilterFailed(string stream, Exception error);

    [LoggerMessage(985, LogLevel.Warning, "{Problem}")]
    private partial void LogJobFailed(string problem, Exception error);

    [LoggerMessage(
        986, LogLevel.Warning, "The node {Sender} has removed waiting events ({Events}) of the streams '{Stream}' for the subscribers {Subscriber}.")]
    private partial void LogDiscarded(string sender, long events, string stream, string subscriber);

    [LoggerMessage(987, LogLevel.Warning, "The node {Sender} has discarded the class {GrainClass}, which no silo has. Events no longer wait for it.")]
    private partial void LogForgotten(string sender, string grainClass);
}
