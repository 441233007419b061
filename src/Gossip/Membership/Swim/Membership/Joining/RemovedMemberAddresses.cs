using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// The addresses of dead members that have been removed from the member table. The node keeps trying to join through these addresses indefinitely, at growing
/// intervals. This lets the two sides of a partition find each other however long it lasts, even if no seed is on the other side.
/// </summary>
internal sealed class RemovedMemberAddresses(EngineContext context, JoinRequester join)
{
    /// <summary>
    /// The maximum number of addresses that are kept. The oldest is dropped first. Reaching one node on the other side of a partition is enough, so this number
    /// suffices even if some nodes restart at new addresses.
    /// </summary>
    public const int Capacity = 64;

    private readonly List<Former> _former = [];
    private long _lastToken;

    public int Count => _former.Count;

    /// <summary>
    /// Keeps the address of a dead member that is being removed from the table. Ignores members that left, or that an operator asked to forget.
    /// </summary>
    public void Remember(Member member)
    {
        if (member.State != MemberState.Dead || member.Endpoint.IsNone)
        {
            return;
        }

        Forget(member.Endpoint);
        if (_former.Count == Capacity)
        {
            _former.RemoveAt(0);
        }

        _former.Add(new Former(member.Endpoint, member.StateSince, NextAttempt(member.StateSince)));
    }

    /// <summary>
    /// Tries to join each address whose next attempt is due. Drops the address instead if the table has a member with that address, dead or alive.
    /// </summary>
    public void OnTick()
    {
        var now = context.Now.Time;
        for (var i = _former.Count - 1; i >= 0; i--)
        {
            var former = _former[i];
            if (former.NextAttempt > now)
            {
                continue;
            }

            if (IsKnown(former.Endpoint))
            {
                _former.RemoveAt(i);
            }
            else
            {
                _former[i] = former with { NextAttempt = NextAttempt(former.DiedAt) };
                join.Join(former.Endpoint, --_lastToken); // the token is negative, because no caller waits for the result
            }
        }
    }

    private Instant NextAttempt(Instant diedAt)
    {
        var interval = Reconnector.UnclampedInterval(context.Now.Time - diedAt);
        return context.Now.Time + interval + context.Random.NextDuration(interval);
    }

    private bool IsKnown(NodeEndpoint endpoint) => context.Table.All.Any(member => member.Endpoint == endpoint);

    private void Forget(NodeEndpoint endpoint) => _former.RemoveAll(former => former.Endpoint == endpoint);

    private readonly record struct Former(NodeEndpoint Endpoint, Instant DiedAt, Instant NextAttempt);
}
