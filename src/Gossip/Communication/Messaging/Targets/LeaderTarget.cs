using System.Collections.Immutable;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>A target for the leader of an election. No view names a leader, so <see cref="LeaderCalls"/> finds it, and sends to its node.</summary>
internal sealed class LeaderTarget(string election, ImmutableArray<MemberCondition> conditions) : Target
{
    /// <summary>The limit of a lock's name.</summary>
    public const int MaxNameBytes = 512;

    public string Election => election;

    internal override bool MayIncludeSender => true;

    /// <summary>Gets the target that selects a leader's node, if that meets the conditions.</summary>
    public Target For(Target node) => conditions.Aggregate(node, static (target, condition) => target.Narrow(condition));

    internal override Target Narrow(MemberCondition condition) => new LeaderTarget(election, conditions.Add(condition));

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) =>
        throw new NotSupportedException("Middleware cannot redirect a message to Target.Leader. Pass that target to the call itself.");
}
