using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Finds out whether a firewall has forgotten a connection, by running a <see cref="SilenceRule"/> for each of its silences. Thread-safe.</summary>
internal sealed class SilenceMonitor(StreamConnection connection, ConnectionTable table)
{
    /// <summary>
    /// A frame that follows received bytes so soon is taken for an answer, which needs none. If it was a request, its retry starts the watch. The time lies
    /// between a lane's delayed acknowledgement and its first retry.
    /// </summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMilliseconds(250);

    /// <summary>A connection that has received bytes so recently needs no check, which would cost a round trip.</summary>
    private static readonly TimeSpan BusyTime = TimeSpan.FromMilliseconds(10);

    /// <summary>How long after the peer's trial a connection may deliver nothing, and still count as slow. TCP retransmits three times in that time.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1.5);

    private readonly Lock _gate = new(); // never held while calling the table or the sink
    private volatile Silence? _silence;
    private ITimer? _timer;
    private AtomicInstant _receivedAt;
    private AtomicInstant _doubtedAt = new(Instant.LongAgo); // the peer's first trial since the last bytes arrived
    private bool _isStopped;

    /// <summary>Whether this node waits for bytes, and has received none for a while.</summary>
    public bool IsSilent => _silence is not null && Quiet >= SilenceRule.Threshold;

    /// <inheritdoc cref="ITransportConnection.IsStalled"/>
    public bool IsStalled => IsInDoubt && table.Options.TimeProvider.Since(_doubtedAt.Value) >= StallTime;

    /// <summary>Whether nothing has arrived since the peer's trial. While this node handles a frame, it reads nothing.</summary>
    private bool IsInDoubt => !connection.IsHandlingFrame && !HasReceivedSince(_doubtedAt.Value);

    private TimeSpan Quiet => table.Options.TimeProvider.Since(_receivedAt.Value);

    public bool HasReceivedSince(Instant time) => _receivedAt.Value > time;

    public void OnSending()
    {
        if (_silence is null && connection is { IsEstablished: true, Use: ConnectionPurpose.Shared } && Quiet > AnswerTime)
        {
            Begin();
        }
    }

    public void OnReceived(Instant now)
    {
        _receivedAt.Value = now;
        End(_silence);
    }

    /// <inheritdoc cref="ITransport.CheckConnectionAsync"/>
    public Task CheckAsync()
    {
        if (!connection.IsEstablished || Quiet < BusyTime || Begin() is not { } silence)
        {
            return Task.CompletedTask;
        }

        Ask(silence);
        return connection.IsReplaced ? Task.CompletedTask : silence.Settled.Task;
    }

    /// <inheritdoc cref="ITransportConnection.OnPeerTrial"/>
    public void OnPeerTrial()
    {
        if (!IsInDoubt)
        {
            _doubtedAt.Value = table.Options.TimeProvider.GetInstant();
        }
    }

    public void OnReplaced() => _silence?.Settled.TrySetResult();

    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            _timer?.Dispose();
            _timer = null;
        }

        End(_silence);
    }

    private Silence? Begin()
    {
        lock (_gate)
        {
            if (_silence is null && !_isStopped)
            {
                _silence = new Silence(table.Options.TimeProvider.GetInstant());
                _timer ??= CreateTimer();
                _timer.Change(SilenceRule.Threshold, Timeout.InfiniteTimeSpan);
            }

            return _silence;
        }
    }

    private void End(Silence? silence)
    {
        if (silence is null)
        {
            return;
        }

        lock (_gate)
        {
            if (_silence == silence)
            {
                _silence = null;
                _timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
        }

        silence.Trial?.Close(null);
        silence.Settled.TrySetResult();
    }

    private ITimer CreateTimer()
    {
        // Otherwise the timer would keep the async-local values of the first sender.
        using var flow = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
        return table.Options.Scheduler.Time.CreateTimer(_ => OnTick(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private void OnTick()
    {
        if (_silence is not { } silence)
        {
            return;
        }

        // While this node handles a frame, it reads no answer.
        if (!connection.IsHandlingFrame)
        {
            TakeStep(silence);
        }

        lock (_gate)
        {
            if (_silence == silence)
            {
                _timer?.Change(SilenceRule.Tick, Timeout.InfiniteTimeSpan);
                return;
            }
        }

        silence.Trial?.Close(null); // it may have been dialled after the silence ended
    }

    private void TakeStep(Silence silence)
    {
        var trial = silence.Trial switch
        {
            { HasReceivedFrame: true } => SilenceProbeState.Answered,
            { IsOpen: true } => SilenceProbeState.Unanswered,
            _ => SilenceProbeState.None,
        };
        switch (silence.Rule.OnTick(trial))
        {
            case SilenceStep.Ask:
                silence.Peer = Ask(silence);
                break;
            case SilenceStep.DialTrial when silence.Peer is { } peer && table.DialTrial(peer.Endpoint) is { } dialled:
                silence.Trial = dialled;
                table.Sink.Ask(dialled, peer.TrialQuestion);
                break;
            case SilenceStep.Replace when silence.Peer is { } peer:
                silence.Trial?.Close(null);
                Replace(peer, silence.Since);
                break;
            case SilenceStep.Close:
                connection.Close(new TimeoutException("The peer responds on new connections, but not on this one. A firewall may have dropped it."));
                break;
        }
    }

    private SilentPeer? Ask(Silence silence)
    {
        if (table.Sink.FindSilentPeer(connection) is not { } peer)
        {
            End(silence);
            return null;
        }

        table.Sink.Ask(connection, peer.Question);
        return peer;
    }

    private void Replace(SilentPeer peer, Instant since)
    {
        if (table.TryReplace(connection, peer.Endpoint, since))
        {
            table.Sink.OnReplaced(peer);
        }
    }

    private sealed class Silence(Instant since)
    {
        public Instant Since => since;

        public SilenceRule Rule { get; } = new();

        /// <summary>Completes when the connection has answered, has ended or was replaced.</summary>
        public TaskCompletionSource Settled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SilentPeer? Peer { get; set; }

        public StreamConnection? Trial { get; set; }
    }
}
