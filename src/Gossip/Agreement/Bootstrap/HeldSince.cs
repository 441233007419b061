namespace Gossip.Agreement;

/// <summary>Measures for how long a condition has held without a break.</summary>
internal sealed class HeldSince
{
    private long? _since;

    /// <summary>Gets the time for which the condition has held, or zero.</summary>
    public TimeSpan At(long now) => TimeSpan.FromTicks(now - _since ?? 0);

    public TimeSpan Update(long now, bool holds)
    {
        _since = holds ? _since ?? now : null;
        return At(now);
    }
}
