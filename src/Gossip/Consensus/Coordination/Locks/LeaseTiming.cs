using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>The intervals at which a holder renews and checks its lease. They affect only availability, not correctness.</summary>
/// <param name="Duration">How long the lease lasts after each renewal.</param>
internal readonly record struct LeaseTiming(TimeSpan Duration)
{
    /// <summary>
    /// The longest interval between two renewals. Long leases are renewed this often too, because the answer replaces lost notifications. It also tells the
    /// holder that a successor has ended its lease.
    /// </summary>
    private static readonly TimeSpan MaxRenewalPeriod = CoordinationLimits.DefaultLeaseTime / 3;

    private static readonly TimeSpan MaxCheckPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>The interval between two renewals: a third of the duration, so that one renewal may fail.</summary>
    public TimeSpan RenewalPeriod => Min(Duration / 3, MaxRenewalPeriod);

    /// <summary>How long a renewal may take before a new one replaces it. Renewals slower than half of the duration cannot keep a lease valid.</summary>
    public TimeSpan ReplacementDelay => Min(Duration / 2, MaxRenewalPeriod);

    /// <summary>How long the answer to a renewal counts. After an outage, a replaced renewal is often answered first, and can still save the locks.</summary>
    public TimeSpan RenewalTimeout => ReplacementDelay * PendingChange.UrgentOverlap;

    /// <summary>The interval at which the holder reads its clocks, to notice that its machine slept. It is at most half of the safety margin.</summary>
    public TimeSpan CheckPeriod => Min(Duration * (1 - LeaseValidity.UsableFraction) / 2, MaxCheckPeriod);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
