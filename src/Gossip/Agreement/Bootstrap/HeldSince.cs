namespace Gossip.Agreement;

/// <summary>Measures for how long a condition has held without a break.</summary>
internal sealed class HeldSince
{
    private long? _since;

    /// <summary>Gets the time for which the condition has held, or zero.</summary>
    public TimeSpan At(long now) => _since is { } since ? TimeSpan.FromTicks(now - since) : TimeSpan.Zero;

    public TimeSpan Update(long now, bool holds)
    {
        if (holds)
        {
            _since ??= now;
        }
        else
        {
            _since = null;
        }

        return At(now);
    }
}
