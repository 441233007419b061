namespace Gossip.Messaging;

/// <summary>Turns the options of a node into its <see cref="FlowLimits"/>. A limit that the user has set means the same with and without Orleans.</summary>
internal static class FlowDefaults
{
    private const long MaxDefaultBytes = 1L << 30;
    private const long MinReplyBytes = 64L << 20;

    /// <summary>A running call takes about 2 KiB, so running calls get a quarter as much memory as waiting messages.</summary>
    private const int BytesPerRunningCall = 8 * 1024;

    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(1);

    public static FlowLimits Resolve(MessagingOptions options, bool hasOrleans)
    {
        var quarterOfMemory = Math.Clamp(options.ProcessMemory / 4, MessageLimits.DefaultHandlerBytes, MaxDefaultBytes);
        var limits = ByNumber(options, quarterOfMemory);
        if (hasOrleans && !options.HasChosenCounts)
        {
            limits = ByMemory(limits, options.HasChosenHandlerBytes ? options.HandlerBytes : quarterOfMemory);
            limits = limits with { InboxBytes = Math.Max(limits.HandlerBytes, quarterOfMemory) };
        }

        if (hasOrleans && !options.HasChosenConcurrency)
        {
            var running = (int)(quarterOfMemory / BytesPerRunningCall);
            limits = limits with { RunningInAll = running, RunningInAllForIdle = 2L * running };
        }

        return limits;
    }

    /// <summary>
    /// Gets the limits for the library's own requests. They may wait if the application's messages may, but no <see cref="DeadlineMargin"/> refuses them early.
    /// </summary>
    public static FlowLimits ForLibrary(FlowLimits application, int concurrency)
    {
        var limits = ByNumber(new MessagingOptions { HandlerConcurrency = concurrency }, MessageLimits.DefaultHandlerBytes);
        return application.LetsMessagesWait ? ByMemory(limits, limits.HandlerBytes) with { UsesMargins = false } : limits;
    }

    private static FlowLimits ByNumber(MessagingOptions options, long quarterOfMemory)
    {
        // All handlers share a queue that is a seventh larger, so that the share of one is HandlerQueue.
        var placesInAll = (long)options.HandlerQueue + (options.HandlerQueue / FlowLimits.ShareFactor);
        var queue = new QueueLimits(options.HandlerQueue, placesInAll, options.HandlerBytes);
        return new FlowLimits
        {
            PatientQueue = queue,
            ImpatientQueue = queue,
            HandlerBytes = options.HandlerBytes,
            InboxBytes = long.MaxValue,
            OverheadBytes = 0,
            UsesMargins = false,
            RunningPerHandler = options.HandlerConcurrency,
            RunningInAll = options.HandlerConcurrency,
            RunningInAllForIdle = options.HandlerConcurrency == 1 ? 1 : 2L * options.HandlerConcurrency, // 1 promises one message at a time
            Threads = options.HandlerThreads,
            SweepPeriod = Timeout.InfiniteTimeSpan,
            PendingCalls = options.MaxPending,
            PendingCallsPerKind = int.MaxValue,
            DroppableCalls = options.SendQueue,
            PendingBytes = options.MaxPendingBytes ?? quarterOfMemory,
            PatientPendingBytes = options.MaxPendingBytes ?? long.MaxValue, // programs rely on it that a sender never refuses to wait
            ReplyBytesPerNode = MinReplyBytes,
            ReplyBytesInAll = long.MaxValue,
        };
    }

    /// <summary>
    /// Limits the calls that prefer to wait by memory instead of by count. For other calls, the counts then apply to each handler, node and type separately.
    /// </summary>
    private static FlowLimits ByMemory(FlowLimits byNumber, long handlerBytes) => byNumber with
    {
        PatientQueue = QueueLimits.None,
        ImpatientQueue = byNumber.ImpatientQueue with { PlacesInAll = long.MaxValue },
        HandlerBytes = handlerBytes,
        OverheadBytes = long.MaxValue, // where no number limits the queue, even an empty message must take bytes
        UsesMargins = true,
        SweepPeriod = SweepPeriod,
        PendingCalls = int.MaxValue,
        PendingCallsPerKind = byNumber.PendingCalls,
        PatientPendingBytes = byNumber.PendingBytes,
        ReplyBytesPerNode = Math.Max(byNumber.PendingBytes / 2, MinReplyBytes),
        ReplyBytesInAll = Math.Max(byNumber.PendingBytes, MinReplyBytes + (MinReplyBytes / FlowLimits.ShareFactor)),
    };
}
