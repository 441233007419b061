using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Runtime;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Fusion;

/// <summary>Carries the notifications of all caches of this node to all members, and replays them for a member that was cut off. Thread-safe.</summary>
internal sealed class NotificationBus : BackgroundService, IHostedLifecycleService
{
    private const int MaxKept = 4096;

    /// <summary>How far a replay reaches back before a member was declared dead, because it was already cut off by then.</summary>
    private static readonly TimeSpan ReplayWindow = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<object, (string Channel, Func<byte[], ValueTask> Receive)> _subscribers = [];
    private readonly ConcurrentQueue<Notification> _kept = [];
    private readonly ConcurrentDictionary<NodeInstance, Recipient> _recipients = [];
    private readonly IGossipMembers _members;
    private readonly IGossipMessaging _messages;
    private readonly SafeInstrument<long> _sent;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private Task _lastSend = Task.CompletedTask;

    public NotificationBus(IGossipMembers members, IGossipMessaging messages, Meter meter, ILogger logger, TimeProvider time)
    {
        _members = members;
        _messages = messages;
        _logger = logger;
        _time = time;
        _sent = new(meter.CreateCounter<long>("gossip.fusion_cache.notifications", "{notification}", "Notifications that this node has published."), logger);
        messages.Handle( // for as long as the node runs
            Notification.MessageType,
            (message, _) => DeliverAsync(message.Headers.GetValueOrDefault(Notification.ChannelHeader, ""), message.Payload.Encoded.ToArray()));
    }

    public string? Application { get; init; }

    /// <summary>Starts the gossip node, if a cache is used before the host has started it.</summary>
    public Func<Task> StartNode { get; init; } = static () => Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>FusionCache publishes in the background, so a change from a service's stop may be under way.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken) =>
        await _lastSend.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public void Subscribe(object subscriber, string channel, Func<byte[], ValueTask> receive) => _subscribers[subscriber] = (channel, receive);

    public void Unsubscribe(object subscriber) => _subscribers.TryRemove(subscriber, out _);

    public async Task PublishAsync(string channel, byte[] bytes, CancellationToken cancellationToken)
    {
        var notification = new Notification(channel, bytes, _time.GetTimestamp());
        _kept.Enqueue(notification);
        if (_kept.Count > MaxKept)
        {
            _kept.TryDequeue(out _);
        }

        _sent.Record(1, tags: default);
        await DeliverAsync(channel, bytes).ConfigureAwait(false);
        await StartNode().WaitAsync(cancellationToken).ConfigureAwait(false);
        var others = _members.View.Members.Where(static member => member is { IsLocal: false, IsPresent: true });
        var sending = Task.WhenAll(others.Select(member => RecipientOf(member).SendAsync(notification)));
        _lastSend = sending;
        await sending.WaitAsync(cancellationToken).ConfigureAwait(false);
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
            else if (deaths.Remove(change.Member.Id, out var death))
            {
                // A restarted process has an empty cache, and needs no replay.
                if (change.Current is { IsPresent: true } back && back.Instance == change.Previous?.Instance)
                {
                    Replay(RecipientOf(back), death);
                }
            }

            foreach (var ended in _recipients.Where(static pair => pair.Value.HasEnded))
            {
                _recipients.TryRemove(ended);
            }
        }
    }

    private Recipient RecipientOf(ClusterMember member) =>
        _recipients.GetOrAdd(member.Instance, static (to, bus) => new Recipient(to, bus._members, bus._messages, bus._logger, bus._time), this);

    private void Replay(Recipient recipient, long death)
    {
        var missed = _kept.Where(notification => _time.GetElapsedTime(notification.At, death) < ReplayWindow).ToList();
        missed.ForEach(recipient.Retry);
        if (missed.Count >= MaxKept)
        {
            recipient.ReportLoss("it was unreachable for too long");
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
}
