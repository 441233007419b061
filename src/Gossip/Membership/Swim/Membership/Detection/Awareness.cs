namespace Gossip.Swim;

/// <summary>
/// The local health score (Lifeguard §IV-A). If a node misses answers or has to refute a suspicion, the fault may be its own, so its score rises. A higher
/// score makes its probes less frequent and their timeouts longer.
/// </summary>
internal sealed class Awareness(int max)
{
    /// <summary>The current score, from 0 (healthy) to the maximum.</summary>
    public int Score { get; private set; }

    public void Worsen(int amount = 1) => Score = Math.Min(Score + amount, max);

    public void Improve() => Score = Math.Max(Score - 1, 0);

    public TimeSpan Scale(TimeSpan time) => time * (Score + 1);
}
