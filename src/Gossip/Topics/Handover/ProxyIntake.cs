using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>Queues a publication for the subscriptions, or else gives its sender <paramref name="answer"/>.</summary>
internal delegate void PublicationSink(in RoutedMessage message, in Publication publication, Answer? answer);

/// <summary>
/// Decides which forwarded publications a client takes: those of its proxy, and during a <see cref="ProxyHandover"/> also those of the former proxy. The
/// new proxy's publications wait for the former's last one, which keeps the order of each publisher. Thread-safe.
/// </summary>
internal sealed class ProxyIntake(INodeContext host, Func<NodeInstance, bool> isProxy, PublicationSink sink, CancellationToken stopped)
{
    /// <summary>The number of publishers whose latest publication is remembered. A forgotten one is added again with its next publication.</summary>
    private const int MaxPublishers = 4096;

    private const int MaxHeld = 1 << 16;

    /// <summary>Shorter than the timeout with which a proxy forwards, after which the publication would be dropped.</summary>
    public static readonly TimeSpan MaxHoldTime = MessageLimits.DefaultTimeout - TimeSpan.FromSeconds(1);

    private static readonly Answer NotProxy = new(SendOutcome.NoHandler, "this client subscribes through another member");

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, ulong> _latest = [];
    private readonly List<NodeInstance> _formers = [];
    private readonly List<NodeInstance> _unfinished = []; // the former proxies that still forward, oldest first
    private readonly List<(RoutedMessage Message, Publication Publication)> _held = [];
    private Dictionary<NodeInstance, ulong> _latestBeforeMove = [];
    private PublicationCopies? _copies; // null outside a handover
    private long _formerSeenAt;
    private long _heldBytes;

    public bool IsFormer(NodeInstance member)
    {
        lock (_gate)
        {
            return _formers.Contains(member);
        }
    }

    public void BeginMove(NodeInstance from)
    {
        lock (_gate)
        {
            _formers.RemoveAll(former => host.View.Find(former.Id) is not { IsPresent: true } member || member.Instance != former);
            _copies = _formers.Count > 0 && _copies is { IsFull: false } ? _copies : new();
            (_latestBeforeMove, _formerSeenAt) = (new(_latest), host.TimeProvider.GetTicks());
            _formers.Add(from);
            _unfinished.Add(from);
        }

        _ = EndLaterAsync();

        async Task EndLaterAsync()
        {
            await Task.Delay(MaxHoldTime, host.TimeProvider, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            EndMove(from);
        }
    }

    /// <summary>Releases the publications that waited for a former proxy.</summary>
    public void EndMove(NodeInstance from)
    {
        (RoutedMessage Message, Publication Publication)[] held;
        lock (_gate)
        {
            _unfinished.Remove(from);
            (held, _heldBytes) = ([.. _held.OrderBy(one => _formers.IndexOf(one.Message.Sender) is >= 0 and var age ? age : int.MaxValue)], 0);
            _held.Clear();
            Array.ForEach(held, one => Take(one.Message, one.Publication));
        }

        Array.ForEach(held, static one => one.Message.Arrival.Answers?.Outlet?.Send(mayDefer: false));
    }

    public void OnPublication(in RoutedMessage message, in Publication publication)
    {
        lock (_gate)
        {
            if (_copies is not null && host.TimeProvider.Since(_formerSeenAt) > ClientProxies.Lease)
            {
                _copies = null;
            }

            if (_copies is { IsFull: false } && _formers.Contains(message.Sender))
            {
                _formerSeenAt = host.TimeProvider.GetTicks();
            }
            else if (!isProxy(message.Sender))
            {
                sink(message, publication, NotProxy);
                return;
            }

            Take(message, publication);
        }
    }

    private void Take(in RoutedMessage message, in Publication publication)
    {
        if (_unfinished is not [var oldest, ..] || oldest == message.Sender)
        {
            // A publisher sends to only one node of a queue group.
            sink(message, publication, publication.GroupsOnly || IsFirstCopy(message.Sender, publication) ? null : new Answer(SendOutcome.Handled));
        }
        else if (_held.Count < MaxHeld && _heldBytes < MessageLimits.DefaultHandlerBytes)
        {
            _held.Add((message, publication));
            _heldBytes += publication.Payload.Size + MessageLimits.HeaderBytes(message.Headers);
        }
        else
        {
            sink(message, publication, Answer.Refused(Refusal.Overloaded));
        }
    }

    private bool IsFirstCopy(NodeInstance proxy, in Publication publication)
    {
        var (origin, number) = (publication.Origin, publication.Number);
        if (_latest.Count > MaxPublishers)
        {
            _latest.Clear();
        }

        _latest[origin] = Math.Max(number, _latest.GetValueOrDefault(origin));
        if (_copies is null)
        {
            return true;
        }

        // A new proxy that has other subscribers, and lags, forwards publications from before the move.
        var isOld = number != 0 && number <= _latestBeforeMove.GetValueOrDefault(origin) && !_formers.Contains(proxy);
        return !isOld && _copies.TryAdd(proxy.Id, publication);
    }
}
