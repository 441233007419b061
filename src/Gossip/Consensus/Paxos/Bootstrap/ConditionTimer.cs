using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Measures for how long a condition has held without a break.</summary>
internal sealed class ConditionTimer
{
    private Instant? _since;

    /// <summary>Gets the time for which the condition has held, or zero.</summary>
    public TimeSpan At(Instant now) => _since is { } since ? now - since : TimeSpan.Zero;

    public TimeSpan Update(Instant now, bool holds)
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
