namespace Gossip.Engine;

/// <summary>Contacts dead members at a rate that falls with the time since their death, so that both sides of a healed partition find each other.</summary>
/// <remarks>
/// Members that the table remembers (<see cref="ProtocolTiming.TombstoneRetention"/>) get pings. After that, <see cref="FormerMembers"/>
/// joins their addresses.
/// </remarks>
internal sealed class Reconnector(EngineContext context, FailureDetector detector, FormerMembers former)
{
    /// <summary>
    /// A member that has been dead for a time t is contacted again after t / 32 plus a random delay: often at first, and later with a delay that stays small in
    /// proportion.
    /// </summary>
    private const int DecayDivisor = 32;

    /// <summary>The most members contacted at the same time. After a partition, a node must not ping half of a large cluster together.</summary>
    private const int MaxContacts = 8;

    private long _next = long.MaxValue;

    /// <summary>No deadline while no member is dead or left, so that the process of a quiet cluster can sleep.</summary>
    public long NextDeadline => context.Table.PresentCount == context.Table.Count && former.Count == 0 ? long.MaxValue : _next;

    /// <summary>Gets the time in ticks until the next contact with a member that has been dead for <paramref name="age"/> ticks.</summary>
    public static long Interval(ProtocolTiming timing, long age) =>
        Math.Clamp(Decay(age), timing.ReconnectMin.Ticks, timing.ReconnectMax.Ticks);

    /// <summary>Gets the contact interval in ticks for a time since the death, not yet clamped to the minimum and maximum interval.</summary>
    public static long Decay(long age) => age / DecayDivisor;

    public void Start() => _next = context.Now.Ticks + context.Timing.ReconnectMin.Ticks;

    public void Stop() => _next = long.MaxValue;

    public void OnTick()
    {
        var now = context.Now.Ticks;
        if (now < _next)
        {
            return;
        }

        _next = now + context.Timing.ReconnectMin.Ticks;
        former.OnTick();
        if (context.Table.PresentCount == context.Table.Count)
        {
            return;
        }

        var contacts = 0;
        foreach (var member in context.Table.All)
        {
            if (contacts == MaxContacts)
            {
                break;
            }

            if (member.State == MemberState.Dead && member.NextContact <= now)
            {
                // The random part keeps nodes that saw the death together from contacting the member together.
                var interval = Interval(context.Timing, now - member.StateSince);
                member.NextContact = now + interval + context.Random.NextTicks(interval);
                contacts++;
                detector.SendPing(member);
            }
        }
    }
}
