using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>
/// Addresses of dead members that the member table has forgotten. The node tries to join them at growing intervals, without end. So the two
/// sides of a partition find each other however long it lasts, even when no seed is on the other side.
/// </summary>
internal sealed class FormerMembers(EngineContext context, JoinProtocol join)
{
    /// <summary>
    /// The maximum number of addresses that are kept; the oldest one is dropped first. The number is enough to find one node of the other side, even
    /// where restarted nodes get new addresses.
    /// </summary>
    public const int Capacity = 64;

    private readonly List<Former> _former = [];
    private long _lastToken;

    public int Count => _former.Count;

    /// <summary>
    /// Keeps the address of a dead member that the table is about to forget. Members that left, or that an operator forgot, are not looked
    /// for.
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

    /// <summary>Joins the addresses that are due. Drops an address when the table has a member there, dead or alive.</summary>
    public void OnTick()
    {
        var now = context.Now.Ticks;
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
                join.Join(former.Endpoint, --_lastToken); // negative: no caller waits for the result
            }
        }
    }

    private long NextAttempt(long diedAt)
    {
        var interval = Reconnector.Decay(context.Now.Ticks - diedAt);
        return context.Now.Ticks + interval + context.Random.NextTicks(interval);
    }

    private bool IsKnown(in NodeEndpoint endpoint)
    {
        foreach (var member in context.Table.All)
        {
            if (member.Endpoint == endpoint)
            {
                return true;
            }
        }

        return false;
    }

    private void Forget(NodeEndpoint endpoint) => _former.RemoveAll(former => former.Endpoint == endpoint);

    private readonly record struct Former(NodeEndpoint Endpoint, long DiedAt, long NextAttempt);
}
