using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// How soon a host must take the packets of its <see cref="LaneEngine"/>. Messages never wait for a batch to fill. If no other message to the target awaits an
/// answer, the caller's thread sends, because waking another thread takes longer. Otherwise, messages that are added in the meantime share the next frame.
/// </summary>
internal enum LaneUrgency : byte
{
    /// <summary>There is no new request to send.</summary>
    None,

    /// <summary>Another thread sends.</summary>
    Deferred,

    /// <summary>The caller's thread sends the first packets.</summary>
    Inline,

    /// <summary>The caller's thread sends until no packet is left.</summary>
    Complete,
}

/// <summary>The work that a <see cref="LaneEngine"/> has asked of its host. A struct, so that asking allocates nothing and calls no interface.</summary>
internal struct LaneEffects
{
    /// <summary>The calls whose callers must be notified of their outcome.</summary>
    public List<(PendingCall Call, Answer Answer)>? Ended;

    /// <summary>The number of slots to return to the <see cref="LaneContext"/>.</summary>
    public int FreedSlots;

    /// <summary>Whether a call waits for a slot. The host calls <see cref="LaneEngine.StartWaiting"/> when one is free.</summary>
    public bool IsStarved;

    /// <summary>Whether the host should probe other paths, because the lane is stalled.</summary>
    public bool MustProbe;

    /// <summary>Asks the host to call <see cref="LaneTransmitter.TryTakePacket"/> until <see cref="LaneTransmitter.End"/> returns false.</summary>
    public LaneUrgency Transmit;
}

/// <summary>Collects what a <see cref="LaneEngine"/> asks of its host: to send, to notify callers, and to set the timer.</summary>
internal sealed class LaneOutbox
{
    private LaneEffects _effects;

    public ref LaneEffects Effects => ref _effects;

    /// <summary>The time at which the host must call <see cref="LaneEngine.OnTimer"/>. Only that call makes it later.</summary>
    public Instant WakeAt { get; set; } = Instant.Never;

    public void WakeBy(Instant due)
    {
        if (due < WakeAt)
        {
            WakeAt = due;
        }
    }

    public void Notify(PendingCall call, in Answer answer) => (_effects.Ended ??= []).Add((call, answer));

    public LaneEffects TakeEffects()
    {
        var effects = _effects;
        _effects = default;
        return effects;
    }
}
