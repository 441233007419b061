using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>
/// A target that chooses one recipient for each message, among those that are most likely to answer. It ignores recipients that are dead, have left or are
/// not members.
/// </summary>
internal sealed class OneOf(Target among, Func<ulong, int, int> choose) : Target
{
    private long _calls = -1;

    /// <summary>Chooses the recipients round-robin, in the order of their node ids.</summary>
    public static OneOf CreateRoundRobin(Target among) => new(among, static (call, count) => (int)(call % (ulong)count));

    /// <summary>Chooses a random recipient. It hashes the call counter, because a shared random number generator would need a lock.</summary>
    public static OneOf CreateRandom(Target among, ulong seed) => new(among, (call, count) => (int)(SeededRandom.Mix(seed + call) % (ulong)count));

    public Target Among => among;

    internal override bool MayIncludeSender => among.MayIncludeSender;

    internal override WantedTags? WantedTags => among.WantedTags;

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) =>
        Choose(among.Resolve(host, routing, cache));

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => Choose([.. among.Select(routing)]);

    internal override Target Without(NodeId id) => new OneOf(among.Without(id), choose) { _calls = _calls };

    private protected override Target AddSender() => new OneOf(among.IncludingSelf(), choose);

    private ImmutableArray<Recipient> Choose(ImmutableArray<Recipient> all)
    {
        var candidates = all.RemoveAll(static recipient => recipient.Preference != Preference.Ready); // usually the same array
        if (candidates.IsEmpty && all.Min(static recipient => recipient.Preference) is { } best)
        {
            candidates = all.RemoveAll(recipient => recipient.Preference != best);
        }

        return candidates.IsEmpty ? [] : [candidates[choose((ulong)Interlocked.Increment(ref _calls), candidates.Length)]];
    }
}
