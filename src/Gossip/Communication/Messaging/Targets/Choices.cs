using System.Collections.Immutable;

namespace Gossip.Messaging;

/// <summary>How a <see cref="LoadBalancedTarget"/> picks among equally available recipients. Thread-safe.</summary>
internal abstract class BalancingStrategy
{
    /// <summary>The key of the metadata that the choice compares, or null.</summary>
    public virtual string? NumberKey => null;

    /// <summary>Whether another member gets what a member without a silo has refused. What a silo refuses always moves on.</summary>
    public virtual bool MovesOnFromAnyMember => false;

    /// <summary>Gets the index of one of the candidates.</summary>
    public abstract int Choose(ImmutableArray<Target.Recipient> candidates, BalancerState recent);

    /// <summary>Gets a choice that continues from here, without changing this one.</summary>
    public virtual BalancingStrategy Copy() => this;
}

internal sealed class RandomStrategy : BalancingStrategy
{
    public static RandomStrategy Instance { get; } = new();

    public override int Choose(ImmutableArray<Target.Recipient> candidates, BalancerState recent) => recent.Draw(candidates.Length);
}

/// <summary>Takes the recipients in turn, in the order of their node ids.</summary>
internal sealed class RoundRobinStrategy : BalancingStrategy
{
    private long _calls = -1;

    public override int Choose(ImmutableArray<Target.Recipient> candidates, BalancerState recent) =>
        (int)((ulong)Interlocked.Increment(ref _calls) % (ulong)candidates.Length);

    public override BalancingStrategy Copy() => new RoundRobinStrategy { _calls = _calls };
}

/// <summary>
/// Takes the less loaded of two random candidates. Senders do not know each other's choices, so they would all take the same member if each compared all.
/// </summary>
internal sealed class LeastLoadedStrategy(string key) : BalancingStrategy
{
    /// <summary>Gives a choice of a member with twice the number the weight 2.5, and that of any busier one less than 4.</summary>
    private const double Steepness = 3;

    public override string NumberKey => key;

    public override bool MovesOnFromAnyMember => true;

    public static double? NumberOf(Target.Recipient recipient, string key) =>
        recipient.Member!.Metadata.TryConvert(key, out double number) && double.IsFinite(number) ? number : null;

    public override int Choose(ImmutableArray<Target.Recipient> candidates, BalancerState recent)
    {
        var first = recent.Draw(candidates.Length);
        var second = candidates.Length == 1 ? first : (first + 1 + recent.Draw(candidates.Length - 1)) % candidates.Length;
        var (one, other) = (candidates[first], candidates[second]);
        var (ofOne, ofOther) = (NumberOf(one, key) ?? 0, NumberOf(other, key) ?? 0);
        var isFirstTaken = recent.TakeCheaper(
            key, new(one.Instance.Id, ofOne, WeightOf(ofOne, ofOther)), new(other.Instance.Id, ofOther, WeightOf(ofOther, ofOne)));
        return isFirstTaken ? first : second;
    }

    /// <summary>
    /// Each recent choice of the busier member counts more. At a high rate, the choices dwarf the numbers, and would otherwise give all members the same share.
    /// </summary>
    private static double WeightOf(double number, double rival) =>
        number <= rival ? 1 : 1 + (Steepness * Math.Min(1, (number - rival) / Math.Max(Math.Abs(number), Math.Abs(rival))));
}
