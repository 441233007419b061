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
internal sealed class ProxyReceiver(INodeContext host, Func<NodeInstance, bool> isProxy, PublicationSink sink, CancellationToken stopped)
{
    /// <summary>The number of publishers whose latest publication is remembered. A forgotten one is added again with its next publication.</summary>
    private const int MaxPublishers = 4096;

    private const int MaxHeld = 1 << 16;

    /// <summary>Shorter than the timeout with which a proxy forwards, after which the publication would be dropped.</summary>
    public static readonly TimeSpan MaxHoldTime = MessageLimits.DefaultTimeout - TimeSpan.FromSeconds(1);

    private static readonly Answer NotProxy = new(SendOutcome.NoHandler, "this client subscribes through another member");

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, ulong> _latestNumbers = [];
    private readonly List<NodeInstance> _formerProxies = [];
    private readonly List<NodeInstance> _unfinished = []; // the former proxies that still forward, oldest first
    private readonly List<(RoutedMessage Message, Publication Publication)> _held = [];
    private Dictionary<NodeInstance, ulong> _latestBeforeMove = [];
    private PublicationDeduplicator? _copies; // null outside a handover
    private NodeInstance _lastProxy;
    private Instant _formerSeenAt;
    private long _heldBytes;

    public bool IsFormer(NodeInstance member)
    {
        lock (_gate)
        {
            return _formerProxies.Contains(member);
        }
    }

    public void BeginMove(NodeInstance from)
    {
        lock (_gate)
        {
            _formerProxies.RemoveAll(former => host.View.Find(former.Id) is not { IsPresent: true } member || member.Instance != former);
            var continuesHandover = _formerProxies.Count > 0 && _copies is { IsFull: false };
            if (!continuesHandover)
            {
                _copies = new();
            }

            _latestBeforeMove = new(_latestNumbers);
            _formerSeenAt = host.TimeProvider.GetInstant();
            _formerProxies.Add(from);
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
            held = [.. _held.OrderBy(one => RankOf(one.Message.Sender))];
            _heldBytes = 0;
            _held.Clear();
            Array.ForEach(held, one => DeliverOrHold(one.Message, one.Publication));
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

            if (_copies is { IsFull: false } && _formerProxies.Contains(message.Sender))
            {
                _formerSeenAt = host.TimeProvider.GetInstant();
            }
            else if (!isProxy(message.Sender))
            {
                sink(message, publication, NotProxy);
                return;
            }

            DeliverOrHold(message, publication);
        }
    }

    /// <summary>Orders the proxies as this client used them, with the current proxy last.</summary>
    private int RankOf(NodeInstance proxy)
    {
        var index = _formerProxies.IndexOf(proxy);
        return index >= 0 ? index : int.MaxValue;
    }

    private void DeliverOrHold(in RoutedMessage message, in Publication publication)
    {
        var waitsForFormerProxy = _unfinished is [var oldest, ..] && oldest != message.Sender;
        if (!waitsForFormerProxy && MayBeCopyAfterCrash(message.Sender, publication))
        {
            sink(message, publication, NotProxy); // not Handled, because it may also have been lost with that proxy
        }
        else if (!waitsForFormerProxy)
        {
            // A publisher sends to only one node of a queue group, so such a publication has no duplicate.
            var isNew = publication.GroupsOnly || IsFirstCopy(message.Sender, publication);
            sink(message, publication, isNew ? null : new Answer(SendOutcome.Handled));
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

    /// <summary>Whether a failed proxy may have forwarded this publication already. Its successor can get it late, for its other subscribers.</summary>
    private bool MayBeCopyAfterCrash(NodeInstance proxy, in Publication publication)
    {
        var isNewProxy = proxy != _lastProxy;
        _lastProxy = proxy;
        if (_copies is not null)
        {
            return false; // a handover knows each copy
        }

        if (isNewProxy)
        {
            _latestBeforeMove = new(_latestNumbers);
        }

        return !publication.GroupsOnly && IsFromBeforeMove(publication);
    }

    private bool IsFromBeforeMove(in Publication publication) =>
        publication.Number != 0 && publication.Number <= _latestBeforeMove.GetValueOrDefault(publication.Origin);

    private bool IsFirstCopy(NodeInstance proxy, in Publication publication)
    {
        var origin = publication.Origin;
        var number = publication.Number;
        if (_latestNumbers.Count > MaxPublishers)
        {
            _latestNumbers.Clear();
        }

        _latestNumbers[origin] = Math.Max(number, _latestNumbers.GetValueOrDefault(origin));
        if (_copies is null)
        {
            return true;
        }

        // The new proxy may have received a publication for other subscribers before the move, and forward it only now.
        var isOld = IsFromBeforeMove(publication) && !_formerProxies.Contains(proxy);
        return !isOld && _copies.TryAdd(publication);
    }
}
