using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// A target that chooses one recipient for each message. It ignores recipients that are dead, have left or are not members. It chooses a suspected or
/// leaving member only if no alive member is available, and among those it prefers one whose host runs handlers.
/// </summary>
internal sealed class OneOf(Target among, Func<ulong, int, int> choose) : Target
{
    private long _calls = -1;

    /// <summary>Chooses the recipients round-robin, in the order of their node ids.</summary>
    public static OneOf CreateRoundRobin(Target among) => new(among, static (call, count) => (int)(call % (ulong)count));

    /// <summary>Chooses a random recipient. It hashes the call counter, because a shared random number generator would need a lock.</summary>
    public static OneOf CreateRandom(Target among, ulong seed) => new(among, (call, count) => (int)(SeededRandom.Mix(seed + call) % (ulong)count));

    internal override bool MayIncludeSender => among.MayIncludeSender;

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, ResolutionCache<object, ImmutableArray<Recipient>> cache) =>
        Choose(among.Resolve(host, cache));

    internal override IEnumerable<Recipient> Select(ClusterView view) => Choose([.. among.Select(view)]);

    private protected override Target AddSender() => new OneOf(among.IncludingSelf(), choose);

    private ImmutableArray<Recipient> Choose(ImmutableArray<Recipient> all)
    {
        var alive = all.RemoveAll(static recipient => recipient.Member is not { State: MemberState.Alive }); // usually the same array
        var serving = alive.RemoveAll(static recipient => recipient.Member!.Metadata.ContainsKey(IMessageHost.PausedKey));
        var candidates = !serving.IsEmpty ? serving : !alive.IsEmpty ? alive : all.RemoveAll(static recipient => recipient.Member is not { IsPresent: true });
        return candidates.IsEmpty ? [] : [candidates[choose((ulong)Interlocked.Increment(ref _calls), candidates.Length)]];
    }
}
