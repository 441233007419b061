using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Fusion;

/// <summary>Carries the notifications of all caches of this node to all members, and repeats them for a member that was cut off. Thread-safe.</summary>
internal sealed partial class NotificationBus : BackgroundService
{
    private const int MessageType = 123;
    private const string ChannelHeader = "channel";
    private const int MaxKept = 4096;

    /// <summary>All other members repeat theirs at the same time, into one handler's queue.</summary>
    private const int RepeatedAtOnce = 16;

    /// <summary>A member misses notifications from before it is declared dead, too.</summary>
    private static readonly TimeSpan Detection = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<object, (string Channel, Func<byte[], ValueTask> Receive)> _subscribers = [];
    private readonly ConcurrentQueue<Notification> _kept = [];
    private readonly IGossipMembers _members;
    private readonly IGossipMessaging _messages;
    private readonly Counter<long> _sent;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;

    public NotificationBus(IGossipMembers members, IGossipMessaging messages, Meter meter, ILogger logger, TimeProvider time)
    {
        (_members, _messages, _logger, _time) = (members, messages, logger, time);
        _sent = meter.CreateCounter<long>("gossip.fusion_cache.notifications", "{notification}", "Notifications that this node has published.");
        messages.Handle( // for as long as the node runs
            MessageType, (message, _) => DeliverAsync(message.Headers.GetValueOrDefault(ChannelHeader, ""), message.Payload.Encoded.ToArray()));
    }

    public void Subscribe(object subscriber, string channel, Func<byte[], ValueTask> receive) => _subscribers[subscriber] = (channel, receive);

    public void Unsubscribe(object subscriber) => _subscribers.TryRemove(subscriber, out _);

    /// <exception cref="GossipException">A member may have missed the notification. FusionCache then repeats it.</exception>
    public async Task PublishAsync(string channel, byte[] bytes, CancellationToken cancellationToken)
    {
        var notification = new Notification(channel, bytes, _time.GetTimestamp());
        _kept.Enqueue(notification);
        _ = _kept.Count > MaxKept && _kept.TryDequeue(out _);
        _sent.Add(1);
        await DeliverAsync(channel, bytes).ConfigureAwait(false);
        await SendAsync(Target.All, notification, cancellationToken).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await WatchReturnsAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // A host that is disposed without a stop would log this as a failure.
        }
    }

    private async Task WatchReturnsAsync(CancellationToken stoppingToken)
    {
        Dictionary<NodeId, long> deaths = [];
        await foreach (var change in _members.WatchAsync(stoppingToken).ConfigureAwait(false))
        {
            if (change.Current is { State: MemberState.Dead } dead)
            {
                deaths.TryAdd(dead.Id, _time.GetTimestamp());
            }
            else if (deaths.Remove(change.Member.Id, out var death) && change.Current is { IsPresent: true } back && back.Instance == change.Previous?.Instance)
            {
                _ = RepeatAsync(back, death, stoppingToken); // not awaited, or the watch could miss another return
            }
        }
    }

    [LoggerMessage(970, LogLevel.Warning, "{Node} has missed changes of FusionCache while it was cut off. It serves those old values until they expire.")]
    private static partial void LogMissed(ILogger logger, string node, Exception? error);

    /// <summary>FusionCache ignores a notification that is older than its entry, so one too many does no harm.</summary>
    private async Task RepeatAsync(ClusterMember member, long death, CancellationToken cancellationToken)
    {
        var missed = _kept.Where(notification => _time.GetElapsedTime(notification.At, death) < Detection).ToList();
        try
        {
            foreach (var some in missed.Chunk(RepeatedAtOnce))
            {
                await Task.WhenAll(some.Select(notification => SendAsync(Target.Node(member.Id), notification, cancellationToken))).ConfigureAwait(false);
            }

            if (missed.Count >= MaxKept)
            {
                LogMissed(_logger, member.Name, null);
            }
        }
        catch (GossipException e)
        {
            LogMissed(_logger, member.Name, e);
        }
    }

    private async Task SendAsync(Target target, Notification notification, CancellationToken cancellationToken)
    {
        var options = new SendOptions { Headers = new Dictionary<string, string>(StringComparer.Ordinal) { [ChannelHeader] = notification.Channel } };
        var payload = MessagePayload.FromBytes(notification.Bytes);
        var result = await _messages.SendAsync(target, MessageType, payload, options, cancellationToken).ConfigureAwait(false);
        if (result.Targets.RemoveAll(static one => one.Outcome is SendOutcome.Handled or SendOutcome.NoHandler or SendOutcome.Left) is [var failure, ..])
        {
            throw new GossipException($"{failure.Target.Id.DisplayName} may have missed a change of FusionCache: {failure.Outcome}. {failure.Error}");
        }
    }

    private async ValueTask DeliverAsync(string channel, byte[] bytes)
    {
        foreach (var (_, subscriber) in _subscribers)
        {
            if (subscriber.Channel == channel)
            {
                await subscriber.Receive(bytes).ConfigureAwait(false);
            }
        }
    }

    private sealed record Notification(string Channel, byte[] Bytes, long At);
}
