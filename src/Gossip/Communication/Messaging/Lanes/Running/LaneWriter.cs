using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Takes the packets of a lane, has them sealed into the buffer of its connection, and writes that buffer. The engine asks for one transmission at a time.
/// </summary>
/// <remarks>
/// A caller makes at most one write, and none during a burst. The rest of a transmission is deferred: behind the grains of a burst, behind its other
/// callers, or else to the thread pool. Any thread may take over a deferred transmission, and the first one makes it.
/// </remarks>
internal sealed class LaneWriter(LaneTable table, NodeInstance target, LaneDriver lane) : IThreadPoolWorkItem, IOrderedWorkItem
{
    /// <summary>The largest number of frames that share a system call.</summary>
    private const int MaxFramesPerWrite = 16;

    /// <summary>The time after which any caller or reader makes a transmission that still waits for the thread pool.</summary>
    private static readonly TimeSpan MaxPoolDelay = TimeSpan.FromMilliseconds(20);

    private bool _isDeferred; // the transmission is waiting for a pool thread
    private bool _wasHeld; // for scheduled callers, which happens at most once to a transmission
    private Instant _deferredAt;

    /// <summary>
    /// Whether a write may wait for a burst of <see cref="WriteCoalescer"/>. Only pool threads defer it, because the library's own threads must work while
    /// the pool is starved.
    /// </summary>
    private bool FollowsScheduledCallers => table.Scheduled.AreBusy && Thread.CurrentThread.IsThreadPoolThread;

    private bool ExpectsMoreCalls => table.Callers is { IsInBurst: true, HasWaiting: true } || FollowsScheduledCallers;

    /// <summary>Whether a deferred transmission has waited too long, or holds up one of the library's own threads.</summary>
    private bool IsOverdue => lane.Now - _deferredAt > MaxPoolDelay || (_wasHeld && !Thread.CurrentThread.IsThreadPoolThread);

    /// <summary>Called after each input to the engine.</summary>
    public void Request(LaneUrgency urgency)
    {
        if (urgency == LaneUrgency.Inline && ExpectsMoreCalls)
        {
            Defer(); // otherwise the first message of each burst would travel alone
        }
        else if (urgency != LaneUrgency.None)
        {
            Transmit(urgency);
        }
        else if (IsOverdue)
        {
            TakeOver(LaneUrgency.Inline);
        }
    }

    /// <summary>Makes the transmission that is waiting for a pool thread, unless another caller is first.</summary>
    public void TakeOver(LaneUrgency urgency)
    {
        if (Volatile.Read(ref _isDeferred) && Interlocked.Exchange(ref _isDeferred, false))
        {
            Transmit(urgency);
        }
    }

    /// <summary>Records that a transmission did not reach the network. Called with the lock held.</summary>
    public void OnFailure(ulong stamp)
    {
        if (lane.Engine.OnFailure(stamp, table.Now))
        {
            lane.Route.StopRelaying(); // the relay cannot reach the target
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        // A burst may have begun while this waited in the pool.
        var mayWait = Volatile.Read(ref _isDeferred) && !_wasHeld;
        if (!mayWait || !TryHoldBehindGrains())
        {
            TakeOver(LaneUrgency.Complete);
        }
    }

    int IOrderedWorkItem.Run()
    {
        TakeOver(LaneUrgency.Complete);
        return 0;
    }

    private void Transmit(LaneUrgency urgency)
    {
        switch (urgency)
        {
            case LaneUrgency.Deferred:
                Defer();
                break;
            case LaneUrgency.Complete:
                WriteAll();
                break;
            default:
                WriteOnceAndDeferTheRest();
                break;
        }
    }

    private void WriteAll()
    {
        var hasMore = true;
        while (hasMore)
        {
            hasMore = Write();
        }
    }

    private void WriteOnceAndDeferTheRest()
    {
        var hasMore = Write();
        if (hasMore)
        {
            Defer();
        }
    }

    private void Defer()
    {
        _deferredAt = lane.Now;
        _wasHeld = false;
        Volatile.Write(ref _isDeferred, true);
        if (TryHoldBehindGrains())
        {
            return;
        }

        if (table.Callers.IsInBurst)
        {
            table.Callers.Add(this); // behind the other callers of the burst, whose next messages then share the frame
        }
        else
        {
            table.Host.Defer(this);
        }
    }

    private bool TryHoldBehindGrains()
    {
        if (!FollowsScheduledCallers || !table.Scheduled.TryHold(this))
        {
            return false;
        }

        _wasHeld = true; // a hint: if another thread is quicker, one write waits once more or once less
        return true;
    }

    /// <summary>Makes one write. Returns true when there is more to send.</summary>
    private bool Write()
    {
        var header = table.Host.Header();
        var packet = default(LanePacket);
        var isQueued = true;
        for (var count = 0; ; count++)
        {
            lock (lane.Gate)
            {
                packet.Frame?.EndSending();
                if (!isQueued)
                {
                    OnFailure(packet.Stamp);
                }

                if (count == MaxFramesPerWrite || !lane.Engine.Transmitter.TryTakePacket(header, table.Now, out packet))
                {
                    break;
                }
            }

            isQueued = TryQueue(packet.Bytes.Span);
        }

        lane.Route.Flush();
        using var turn = lane.BeginTurn();
        if (lane.Engine.Transmitter.End(table.Now))
        {
            return true;
        }

        lane.SetTimer(); // first, because a virtual clock moves on as soon as no work is left
        table.BackgroundWork.End();
        return false;
    }

    private bool TryQueue(ReadOnlySpan<byte> packet)
    {
        var isQueued = false;
        try
        {
            isQueued = lane.Route.TryQueue(packet);
            lane.Paths.OnPacketSent();
        }
        catch (Exception error)
        {
            table.Host.Logger.TransmissionFailed(target, error); // not rethrown: this may be an application thread, and the frame is retried
        }

        return isQueued;
    }
}
