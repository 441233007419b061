using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.Streams;

namespace Orleans.Bench.Streams;

/// <summary>An event.</summary>
/// <param name="SentAt">For a single event, the timestamp of its publication, and otherwise zero. All processes of a machine have the same clock.</param>
/// <param name="Body">Its content.</param>
/// <param name="FailsUntil">The timestamp until which its consumer throws.</param>
[GenerateSerializer]
internal sealed record Tick(long SentAt, byte[] Body, long FailsUntil = 0);

internal interface IEventReader : IGrainWithStringKey;

/// <summary>Counts the events of this process.</summary>
[ImplicitStreamSubscription(StreamRows.Provider)]
internal sealed class EventReader : Grain, IEventReader
{
    private static readonly ConcurrentQueue<double> Delays = [];
    private static long s_handled;

    public static long Handled => Interlocked.Read(ref s_handled);

    public static Task CountAsync()
    {
        Interlocked.Increment(ref s_handled);
        return Task.CompletedTask;
    }

    /// <summary>Gets the milliseconds that single events have taken since the last call.</summary>
    public static double[] TakeDelays()
    {
        double[] delays = [.. Delays];
        Delays.Clear();
        return delays;
    }

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider(StreamRows.Provider).GetStream<Tick>(StreamRows.Provider, this.GetPrimaryKeyString()).SubscribeAsync(static (tick, _) =>
        {
            if (tick.FailsUntil != 0 && Stopwatch.GetTimestamp() < tick.FailsUntil)
            {
                throw new InvalidOperationException("This consumer is stuck.");
            }

            if (tick.SentAt != 0)
            {
                Delays.Enqueue(Stopwatch.GetElapsedTime(tick.SentAt).TotalMilliseconds);
            }

            return CountAsync();
        });
}

internal interface IEventSubscriber : IGrainWithStringKey
{
    Task SubscribeAsync(StreamId stream);
}

/// <summary>Subscribes explicitly, and counts with the <see cref="EventReader"/>.</summary>
internal sealed class EventSubscriber : Grain, IEventSubscriber
{
    public Task SubscribeAsync(StreamId stream) =>
        this.GetStreamProvider(StreamRows.Provider).GetStream<Tick>(stream).SubscribeAsync(static (_, _) => EventReader.CountAsync());
}
