using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Holds back messages whose large states this node lacks, and fetches those states, one at a time. Pure (no I/O or clocks).</summary>
internal sealed class StateReceiver(PaxosContext context, Func<IEnumerable<(Position Position, IRegisterState State)>> getOwnStates)
{
    private const int MaxWaiting = 32;

    /// <summary>A chunk is requested again after this multiple of the time that the last one took, so that a slow link does not carry each twice.</summary>
    private const int SlowChunkFactor = 3;

    private readonly TransferTiming _timing = context.Setup.TransferTiming;
    private readonly List<Deferred> _waiting = [];
    private StateDownload? _download;
    private ulong _lastTag;
    private TimeSpan _resendInterval;

    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool IsFetching => _download is not null;

    /// <summary>The last state that was fetched. It is the basis of the next transfer from the same sender.</summary>
    public RecentStates Fetched { get; } = new(1);

    /// <summary>Holds a message back. It replaces the sender's earlier messages of the same type, except those whose states may be arriving.</summary>
    public void Hold(Instant now, NodeInstance from, object message, Position position)
    {
        // Until its first chunk, the sender may still choose the state of any of its latest messages.
        var isTargetUndecided = _download is { Bytes: 0 } && _download.Sender == from.Id && _waiting.Count < MaxWaiting / 2;
        bool MayBeArriving(Deferred held) => isTargetUndecided || held.Position == _download?.Target;
        bool IsSameKind(Deferred held) => held.From.Id == from.Id && held.Message.GetType() == message.GetType();

        _waiting.RemoveAll(held => IsSameKind(held) && (held.Position == position || !MayBeArriving(held)));
        if (_waiting.Count < MaxWaiting)
        {
            _waiting.Add(new Deferred(from, message, position, now));
        }
    }

    /// <summary>Handles a chunk. Returns the messages that waited for the state that it completes, if any. Returns null if the chunk is of no use.</summary>
    public List<(NodeInstance From, object Message)>? OnChunk(Instant now, NodeId from, StateChunk chunk)
    {
        if (_download is not { } download || download.Sender != from || !download.BootstrapWait(chunk))
        {
            return null;
        }

        _resendInterval = TimeSpan.Clamp(SlowChunkFactor * (now - download.ProgressAt), _timing.ResendInterval, _timing.StallTimeout);
        NextDeadline = now;
        if (!download.TryAdd(now, chunk))
        {
            Abort();
            return null;
        }

        return download.Result is { } state ? Complete(now, download, state) : [];
    }

    /// <summary>Begins the next transfer, and sends the request that is due.</summary>
    public void Update(Instant now)
    {
        if (_download is null && _waiting.Count == 0)
        {
            NextDeadline = Instant.Never;
        }
        else
        {
            Continue(now);
        }
    }

    private void Continue(Instant now)
    {
        if (_download is not null && HasStalled(now, _download))
        {
            Abort();
        }

        if (_download is null)
        {
            // Only replies expire: this node asks again if it still needs one. A request from another node may not be repeated.
            _waiting.RemoveAll(held => held.Message is not AcceptorRequest && now - held.Since >= _timing.StallTimeout);
        }

        if (_download is null && _waiting.Count > 0)
        {
            var (from, _, position, _) = _waiting[^1];
            _download = new StateDownload(from.Id, ++_lastTag, position, [.. getOwnStates().Take(FetchChunk.MaxBases)], context.Setup.Format.Empty, now);
            NextDeadline = now;
            _resendInterval = _timing.ResendInterval;
        }

        if (_download is null)
        {
            NextDeadline = Instant.Never;
        }
        else if (now >= NextDeadline)
        {
            context.Outbox.Requests.Add((_download.Sender, _download.CreateRequest()));
            NextDeadline = now + _resendInterval;
            _resendInterval = TimeSpan.Min(_resendInterval * 2, _timing.StallTimeout);
        }
    }

    private bool HasStalled(Instant now, StateDownload download)
    {
        var blocksOtherSender = _waiting.Exists(held => held.From.Id != download.Sender);
        var timeout = blocksOtherSender ? _timing.StallTimeout : _timing.Retention;
        return now - download.ProgressAt >= timeout;
    }

    private List<(NodeInstance From, object Message)> Complete(Instant now, StateDownload download, IRegisterState state)
    {
        if (download.IsWhole)
        {
            var sender = context.Peers.GetValueOrDefault(download.Sender)?.ToString() ?? $"{download.Sender}";
            var time = now - download.StartedAt;
            var text = string.Create(CultureInfo.InvariantCulture, $"{download.Bytes} bytes from {sender} in {time.TotalSeconds:0.0} s");
            context.Report(PaxosEventKind.Transferred, text);
        }

        _download = null;
        Fetched.Add(download.Target, state, now + _timing.Retention);
        var ready = _waiting.FindAll(held => held.Position == download.Target);
        _waiting.RemoveAll(held => held.Position == download.Target || held.Position == download.Requested || ready.Exists(later => later.Supersedes(held)));
        return ready.ConvertAll(held => (held.From, FullValueAccessor.WithState(held.Message, state)));
    }

    /// <summary>Drops the sender's messages, as the network might have. The protocol repeats what it still needs.</summary>
    private void Abort()
    {
        _waiting.RemoveAll(held => held.From.Id == _download!.Sender);
        _download = null;
    }

    /// <summary>A message that waits for the state at a position.</summary>
    private readonly record struct Deferred(NodeInstance From, object Message, Position Position, Instant Since)
    {
        public bool Supersedes(Deferred other) => From == other.From && Since > other.Since && Message.GetType() == other.Message.GetType();
    }
}
