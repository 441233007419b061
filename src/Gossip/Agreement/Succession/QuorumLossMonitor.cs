namespace Gossip.Agreement;

/// <summary>Follows whether the node's register is lost, and reports when that was proven for long enough to act on it. Pure.</summary>
internal sealed class QuorumLossMonitor(SuccessionTiming timing)
{
    private Guid _incarnation;
    private QuorumLoss? _loss;
    private long _provenSince = long.MaxValue;

    /// <summary>Whether it is proven now that the register cannot decide anything.</summary>
    public bool IsProven => _loss?.IsProven == true;

    /// <summary>Whether that may become proven. Nodes with other stores must first learn that their earlier stores were voters.</summary>
    public bool IsSuspected => _loss?.IsSuspected == true;

    /// <summary>Whether it was proven for long enough.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>The reason why no node votes for a successor yet.</summary>
    public string WaitsFor { get; private set; } = "";

    /// <summary>
    /// Updates the state. Returns true when the loss counts as final from now on. A loss that seems proven only briefly usually means that a voter was
    /// replaced, and gossip about the replacement is still spreading.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="incarnation">The register.</param>
    /// <param name="loss">The state of its acceptors.</param>
    /// <param name="isPledged">Whether this node's store already voted for a successor because of the loss of this epoch.</param>
    public bool Update(long now, Guid incarnation, QuorumLoss loss, bool isPledged)
    {
        var (wasProven, wasSettled) = incarnation == _incarnation ? (IsProven, IsSettled) : (false, false);
        (_incarnation, _loss) = (incarnation, loss);
        _provenSince = !loss.IsProven ? long.MaxValue : wasProven ? _provenSince : now;
        var patience = timing.LossDelay + (loss.Missing.IsEmpty ? TimeSpan.Zero : timing.MissingDelay);
        IsSettled = isPledged || (loss.IsProven && now - _provenSince >= patience.Ticks);
        WaitsFor = !loss.IsProven || IsSettled ? ""
            : loss.Missing.IsEmpty ? "this node waits for members that may know later voters"
            : $"{string.Join(", ", loss.Missing.Select(peer => peer.Address))} cannot be reached and may know later voters, so this node waits for them a little longer";
        return IsSettled && !wasSettled;
    }

    /// <summary>Gets how long the loss has been proven, or null.</summary>
    public TimeSpan? ProvenFor(long now) => IsProven ? TimeSpan.FromTicks(now - _provenSince) : null;

    public void Clear()
    {
        (_loss, _provenSince, IsSettled, WaitsFor) = (null, long.MaxValue, false, "");
    }
}
