using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>
/// A target that chooses one recipient for each message, among those that are most likely to answer. It ignores recipients that are dead, have left or are
/// not members.
/// </summary>
internal sealed class LoadBalancedTarget : Target
{
    private const int Unavailable = int.MaxValue;

    private readonly Target _among;
    private readonly BalancingStrategy _choice;

    private LoadBalancedTarget(Target among, BalancingStrategy choice)
    {
        _among = among;
        _choice = choice;
    }

    /// <inheritdoc cref="BalancingStrategy.MovesOnFromAnyMember"/>
    public bool MovesOnFromAnyMember => _choice.MovesOnFromAnyMember;

    internal override Target Candidates => _among;

    internal override bool MayIncludeSender => _among.MayIncludeSender;

    internal override SelectorDescription? SelectorDescription => _among.SelectorDescription;

    /// <summary>A target that has one recipient already leaves nothing to choose.</summary>
    public static Target Create(Target among, BalancingStrategy choice) =>
        among is LoadBalancedTarget or LeaderTarget ? among : new LoadBalancedTarget(among, choice);

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache)
    {
        var known = cache.For(routing, changes: 0);
        var key = _among.CacheKey is { } among ? new Key(among, _choice.NumberKey) : null;
        if (key is null || !known.TryGet(key, out var preferred))
        {
            preferred = FindPreferred(_among.Resolve(host, routing, cache));
            if (key is not null)
            {
                known.Add(key, preferred, preferred.Length);
            }
        }

        return preferred.IsEmpty ? [] : [preferred[_choice.Choose(preferred, cache.Choices)]];
    }

    /// <summary>Only explanations select without resolving, and those concern all candidates.</summary>
    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => _among.Select(routing);

    internal override Target Without(NodeId id) => new LoadBalancedTarget(_among.Without(id), _choice.Copy());

    internal override Target Narrow(MemberCondition condition) => new LoadBalancedTarget(_among.Narrow(condition), _choice);

    private protected override Target AddSender() => new LoadBalancedTarget(_among.IncludingSelf(), _choice.Copy());

    private ImmutableArray<Recipient> FindPreferred(ImmutableArray<Recipient> all)
    {
        var best = Unavailable;
        var worst = 0;
        foreach (ref readonly var recipient in all.AsSpan())
        {
            var rank = RankOf(recipient);
            best = Math.Min(best, rank);
            worst = Math.Max(worst, rank);
        }

        if (best == Unavailable)
        {
            return [];
        }

        return best == worst ? all : all.RemoveAll(recipient => RankOf(recipient) != best);
    }

    /// <summary>Ranks by preference, and within it puts those last that lack the number.</summary>
    private int RankOf(in Recipient recipient) => recipient.Preference is { } preference
        ? (2 * (int)preference) + (_choice.NumberKey is { } key && LeastLoadedStrategy.NumberOf(recipient, key) is null ? 1 : 0)
        : Unavailable;

    private sealed record Key(object Among, string? NumberKey);
}
