using Microsoft.Extensions.Logging;

namespace Gossip.Fusion;

/// <summary>Sends notifications to one member, and repeats those that fail. FusionCache needs no order, and ignores repetitions. Thread-safe.</summary>
internal sealed partial class Recipient(NodeInstance to, IGossipMembers members, IGossipMessaging messages, ILogger logger, TimeProvider time)
{
    private const int MaxMissed = 65_536;

    /// <summary>All other members repeat theirs at the same time, into one handler's queue.</summary>
    private const int RepeatedAtOnce = 16;

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Queue<Notification> _missed = [];
    private volatile bool _isSlow;
    private volatile bool _isRepeating;
    private bool _hasOverflowed;

    public bool HasEnded => members.View.Find(to.Id) is not { State: not MemberState.Left } member || member.Instance != to;

    /// <summary>Waits for at most <see cref="Patience"/>, and then not at all until the member answers promptly again.</summary>
    public async Task SendAsync(Notification notification)
    {
        if (_isRepeating)
        {
            Repeat(notification);
            return;
        }

        var sending = SendOrRepeatAsync(notification);
        if (!_isSlow)
        {
            await sending.WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isSlow = !sending.IsCompleted;
        }
    }

    public void Repeat(Notification notification)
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
                ReportLoss("too many were waiting for it");
            }

            if (!_isRepeating)
            {
                _isRepeating = true;
                _ = Task.Run(CatchUpAsync, CancellationToken.None);
            }
        }
    }

    public void ReportLoss(string? cause) => LogMissed(logger, to.Id.DisplayName, cause);

    [LoggerMessage(970, LogLevel.Warning, "{Node} has missed changes of FusionCache ({Cause}). It serves old values until they expire, or it is restarted.")]
    private static partial void LogMissed(ILogger log, string node, string? cause);

    private async Task SendOrRepeatAsync(Notification notification)
    {
        if (!await TrySendAsync(notification).ConfigureAwait(false))
        {
            Repeat(notification);
        }
    }

    private async Task CatchUpAsync()
    {
        while (TakeMissed() is [_, ..] some)
        {
            while (!HasEnded && Array.Exists(await Task.WhenAll(some.Select(TrySendAsync)).ConfigureAwait(false), static isDone => !isDone))
            {
                await Task.Delay(Patience, time).ConfigureAwait(false);
            }
        }
    }

    private List<Notification> TakeMissed()
    {
        lock (_gate)
        {
            List<Notification> some = [];
            while (some.Count < RepeatedAtOnce && _missed.TryDequeue(out var next))
            {
                some.Add(next);
            }

            _isRepeating = some.Count > 0;
            _hasOverflowed &= _isRepeating;
            return some;
        }
    }

    /// <summary>Returns false if another attempt may help.</summary>
    private async Task<bool> TrySendAsync(Notification notification)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal) { [Notification.ChannelHeader] = notification.Channel };
        var (options, payload, start) = (new SendOptions { Headers = headers }, MessagePayload.FromBytes(notification.Bytes), time.GetTimestamp());
        try
        {
            var result = await messages.SendAsync(Target.Node(to.Id), Notification.MessageType, payload, options, CancellationToken.None).ConfigureAwait(false);
            _isSlow = time.GetElapsedTime(start) >= Patience;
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
