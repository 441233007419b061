using System.Diagnostics;
using Gossip.Bench.Tables;

namespace Gossip.Bench.Messages;

/// <summary>Measures the rate and the cost of messages and requests between two processes.</summary>
internal static class MessageSpeed
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4); // on two busy cores, tiered compilation needs that long
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets the number of messages per second that the other process handles, and the processor time per message in microseconds, over all
    /// processes. Lost messages do not count.
    /// </summary>
    public static async Task<(double Rate, double Cost)> SendAsync(IMessageSide side, int size, CancellationToken cancellationToken)
    {
        var content = new byte[size];
        await SendForAsync(side, content, WarmUp, cancellationToken);
        var before = side.ProcessorTime;
        var (count, time) = await SendForAsync(side, content, Duration, cancellationToken);
        return (count / time.TotalSeconds, (side.ProcessorTime - before).TotalMicroseconds / count);
    }

    /// <summary>
    /// Gets the number of answered requests per second, the processor time per request in microseconds over all processes, and the times of
    /// the requests, with several under way at the same time.
    /// </summary>
    public static async Task<(double Rate, double Cost, Latencies Times)> RequestAsync(IMessageSide side, int size, int atOnce, CancellationToken cancellationToken)
    {
        var content = new byte[size];
        await RequestForAsync(side, content, atOnce, WarmUp, cancellationToken);
        var (before, start) = (side.ProcessorTime, Stopwatch.GetTimestamp());
        var times = await RequestForAsync(side, content, atOnce, Duration, cancellationToken);
        return (times.Count / Stopwatch.GetElapsedTime(start).TotalSeconds, (side.ProcessorTime - before).TotalMicroseconds / times.Count, times);
    }

    private static async Task<(long Count, TimeSpan Time)> SendForAsync(IMessageSide side, byte[] content, TimeSpan duration, CancellationToken cancellationToken)
    {
        const int Between = 64; // messages between two readings of the clock
        var before = await side.WhenHandledAsync(cancellationToken);
        var start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start) < duration)
        {
            for (var i = 0; i < Between; i++)
            {
                await side.SendAsync(content, cancellationToken);
            }
        }

        return (await side.WhenHandledAsync(cancellationToken) - before, Stopwatch.GetElapsedTime(start));
    }

    private static async Task<Latencies> RequestForAsync(IMessageSide side, byte[] content, int atOnce, TimeSpan duration, CancellationToken cancellationToken)
    {
        var total = Stopwatch.StartNew();
        var all = new Latencies();
        foreach (var own in await Task.WhenAll(Enumerable.Range(0, atOnce).Select(_ => Task.Run(AskAsync, cancellationToken))))
        {
            all.AddRange(own);
        }

        return all;

        async Task<Latencies> AskAsync()
        {
            var latencies = new Latencies();
            while (total.Elapsed < duration)
            {
                var start = Stopwatch.GetTimestamp();
                await side.RequestAsync(content, cancellationToken);
                latencies.AddSince(start);
            }

            return latencies;
        }
    }
}
