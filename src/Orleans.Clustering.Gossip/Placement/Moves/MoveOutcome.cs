namespace Orleans.Clustering.Gossip;

/// <summary>The outcome of one attempt to take a grain off this silo.</summary>
internal abstract record MoveOutcome
{
    public sealed record Moved : MoveOutcome;

    public sealed record Deactivated(DeactivationCause Cause, string Explanation) : MoveOutcome;

    /// <summary>The grain has deactivated or migrated for another reason.</summary>
    public sealed record AlreadyGone : MoveOutcome;

    public sealed record Stayed(StayReason Reason, string Explanation) : MoveOutcome;
}
