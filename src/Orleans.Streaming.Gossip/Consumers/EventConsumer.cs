using System.Collections.Concurrent;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Runs in a subscriber, before Orleans' own consumer.</summary>
[Alias("gossip.streams.consumer")]
internal interface IEventConsumer : IGrainExtension
{
    /// <summary>Returns false if the subscriber has no observer for the subscription, so that it has not seen the events.</summary>
    [Alias("deliver")]
    Task<bool> DeliverAsync(GuidId subscription, QualifiedStreamId stream, [Immutable] EventBatch[] batches);
}

/// <summary>Adds what Orleans' consumer does not tell its caller. One object serves all grains of a silo, or a client. Thread-safe.</summary>
/// <remarks>
/// A handler can take longer than the call's timeout. Each repetition would then run it again, and time out too. So a repetition gets the outcome of a
/// slow call.
/// </remarks>
internal sealed class EventConsumer(OrleansInternals orleans, StreamTracing tracing, IGrainContextAccessor contexts) : IEventConsumer
{
    /// <summary>A quicker call is unlikely to time out twice, and there are too many of them to remember.</summary>
    private static readonly TimeSpan SlowCall = TimeSpan.FromSeconds(1);

    /// <summary>Longer than a timeout and the pause after it.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<CallKey, Outcome> _calls = [];

    /// <summary>It awaits nothing, because each await throws a handler's exception again, and thousands of streams may be stuck.</summary>
    public Task<bool> DeliverAsync(GuidId subscription, QualifiedStreamId stream, EventBatch[] batches)
    {
        var context = contexts.GrainContext;
        var key = new CallKey(subscription.Guid, stream, batches[0].SequenceToken, batches.Length);
        if (_calls.TryGetValue(key, out var earlier) && earlier.HoldsFor(context))
        {
            return earlier.Task;
        }

        var began = TimeProvider.System.GetTimestamp();
        var outcome = new Outcome(context, HandleAsync(context, subscription, stream, batches));
        _calls[key] = outcome;
        _ = ForgetAsync(key, outcome, began);
        return outcome.Task;
    }

    private async Task<bool> HandleAsync(IGrainContext context, GuidId subscription, QualifiedStreamId stream, EventBatch[] batches)
    {
        var own = Array.ConvertAll(batches, static batch => batch.Copy());
        var consumer = orleans.GetConsumer(context);
        var span = tracing.StartProcess(stream, own);
        await tracing.FollowAsync(span, orleans.DeliverAsync(consumer, subscription, stream, own)).ConfigureAwait(false);
        return own[0].WasRead;
    }

    private async Task ForgetAsync(CallKey key, Outcome outcome, long began)
    {
        await ((Task)outcome.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (outcome.IsHandled && TimeProvider.System.GetElapsedTime(began) >= SlowCall)
        {
            await Task.Delay(Retention, TimeProvider.System).ConfigureAwait(false);
        }

        _calls.TryRemove(KeyValuePair.Create(key, outcome));
    }

    private readonly record struct CallKey(Guid Subscription, QualifiedStreamId Stream, StreamSequenceToken First, int Batches);

    private sealed class Outcome(IGrainContext activation, Task<bool> task)
    {
        public Task<bool> Task => task;

        public bool IsHandled => Task is { IsCompletedSuccessfully: true, Result: true };

        /// <summary>Orleans replaces an activation that hangs, and the new one must not wait for it.</summary>
        public bool HoldsFor(IGrainContext context) => IsHandled || (!Task.IsCompleted && activation == context);
    }
}
