using Microsoft.Extensions.Logging;

namespace Gossip.Fusion;

/// <summary>Sends notifications to one member, and retries those that fail. FusionCache needs no order, and ignores duplicates. Thread-safe.</summary>
internal sealed partial class Recipient(NodeInstance to, IGossipMembers members, IGossipMessaging messages, ILogger logger, TimeProvider time)
{
    private const int MaxMissed = 65_536;

    /// <summary>Small, because all other members retry at the same time, into one handler's queue.</summary>
    private const int RetryBatchSize = 16;

    private static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Queue<Notification> _missed = [];
    private volatile bool _isSlow;
    private volatile bool _isRetrying;
    private bool _hasOverflowed;

    public bool HasEnded => members.View.Find(to.Id) is not { State: not MemberState.Left } member || member.Instance != to;

    /// <summary>Waits for at most <see cref="SlowThreshold"/>, and then not at all until the member answers promptly again.</summary>
    public async Task SendAsync(Notification notification)
    {
        if (_isRetrying)
        {
            Retry(notification);
            return;
        }

        var sending = SendOrRetryAsync(notification);
        if (!_isSlow)
        {
            await sending.WaitAsync(SlowThreshold, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isSlow = !sending.IsCompleted;
        }
    }

    public void Retry(Notification notification)
    {
        lock (_gate)
        {
            if (_missed.Count < MaxMissed)
            {
                _missed.Enqueue(notification);
            }
            else if (!_hasOverflowed)
            {
                _hasOverflowed = true;
                ReportLoss("too many notifications were queued for it");
            }

            if (!_isRetrying)
            {
                _isRetrying = true;
                _ = Task.Run(CatchUpAsync, CancellationToken.None);
            }
        }
    }

    public void ReportLoss(string? cause) => LogMissed(logger, to.Id.DisplayName, cause);

    [LoggerMessage(970, LogLevel.Warning, "{Node} has missed FusionCache notifications ({Cause}). It serves old values until they expire, or it is restarted.")]
    private static partial void LogMissed(ILogger log, string node, string? cause);

    private async Task SendOrRetryAsync(Notification notification)
    {
        if (!await TrySendAsync(notification).ConfigureAwait(false))
        {
            Retry(notification);
        }
    }

    private async Task CatchUpAsync()
    {
        while (TakeMissed() is [_, ..] batch)
        {
            while (!HasEnded)
            {
                var results = await Task.WhenAll(batch.Select(TrySendAsync)).ConfigureAwait(false);
                if (Array.TrueForAll(results, static isDone => isDone))
                {
                    break;
                }

                await Task.Delay(RetryDelay, time).ConfigureAwait(false);
            }
        }
    }

    private List<Notification> TakeMissed()
    {
        lock (_gate)
        {
            List<Notification> batch = [];
            while (batch.Count < RetryBatchSize && _missed.TryDequeue(out var next))
            {
                batch.Add(next);
            }

            _isRetrying = batch.Count > 0;
            if (!_isRetrying)
            {
                _hasOverflowed = false;
            }

            return batch;
        }
    }

    /// <summary>Returns false if another attempt may help.</summary>
    private async Task<bool> TrySendAsync(Notification notification)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal) { [Notification.ChannelHeader] = notification.Channel };
        var options = new SendOptions { Headers = headers };
        var payload = MessagePayload.FromBytes(notification.Bytes);
        var start = time.GetTimestamp();
        try
        {
            var result = await messages.SendAsync(Target.Node(to.Id), Notification.MessageType, payload, options, CancellationToken.None).ConfigureAwait(false);
            _isSlow = time.GetElapsedTime(start) >= SlowThreshold;
            if (result.Targets is [{ Outcome: SendOutcome.Failed } failure])
            {
                ReportLoss(failure.Error);
            }

            return result.Targets is [{ Outcome: SendOutcome.Handled or SendOutcome.NoHandler or SendOutcome.Failed }];
        }
#pragma warning disable CA1031 // the application's middleware can throw any exception, and no caller may be waiting to see it
        catch (Exception e)
#pragma warning restore CA1031
        {
            ReportLoss(e.Message);
            if (e is GossipStoppedException or GossipStateException)
            {
                lock (_gate)
                {
                    _missed.Clear();
                }
            }

            return true;
        }
    }
}
