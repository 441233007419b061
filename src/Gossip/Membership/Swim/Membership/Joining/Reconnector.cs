using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Contacts dead members, so that the two sides of a healed partition find each other. The longer a member has been dead, the less often it is contacted.
/// </summary>
/// <remarks>
/// A dead member is pinged for as long as it stays in the member table (<see cref="ProtocolTiming.TombstoneRetention"/>). After that,
/// <see cref="RemovedMemberAddresses"/> tries to join its address.
/// </remarks>
internal sealed class Reconnector(EngineContext context, FailureDetector detector, RemovedMemberAddresses former) : IEnginePart
{
    /// <summary>
    /// A member that has been dead for a time t is contacted again after t / 32, plus jitter. Attempts are frequent at first, and the interval always stays
    /// small relative to the length of the outage.
    /// </summary>
    private const int BackoffDivisor = 32;

    /// <summary>
    /// The maximum number of members contacted in one round. During a partition, half of a large cluster can be dead, and a node must not ping all those
    /// members at once.
    /// </summary>
    private const int MaxContacts = 8;

    private Instant _next = Instant.Never;

    /// <summary>
    /// The time of the next round. If all known members are present and <see cref="RemovedMemberAddresses"/> is empty, there is no deadline, so an idle process
    /// can sleep.
    /// </summary>
    public Instant NextDeadline => context.Table.PresentCount == context.Table.Count && former.Count == 0 ? Instant.Never : _next;

    /// <summary>Gets the time until the next contact with a member that has been dead for <paramref name="age"/>.</summary>
    public static TimeSpan Interval(ProtocolTiming timing, TimeSpan age) =>
        TimeSpan.Clamp(UnclampedInterval(age), timing.ReconnectMin, timing.ReconnectMax);

    /// <summary>Gets the same interval as <see cref="Interval"/>, but without clamping it to the minimum and maximum.</summary>
    public static TimeSpan UnclampedInterval(TimeSpan age) => age.DividedBy(BackoffDivisor);

    public void Start() => _next = context.Now.Time + context.Timing.ReconnectMin;

    public void Stop() => _next = Instant.Never;

    public void OnTick()
    {
        var now = context.Now.Time;
        if (now < _next)
        {
            return;
        }

        _next = now + context.Timing.ReconnectMin;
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
                // The jitter keeps nodes that saw the death at the same time from all contacting the member at once.
                var interval = Interval(context.Timing, now - member.StateSince);
                member.NextContact = now + interval + context.Random.NextDuration(interval);
                contacts++;
                detector.SendPing(member);
            }
        }
    }
}
