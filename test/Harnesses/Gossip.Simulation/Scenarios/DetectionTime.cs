using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>Computes from a timing how long the detection of a crash may take.</summary>
internal static class DetectionTime
{
    private const double TailProbability = 1e-5;

    /// <summary>The time within which all live members learn of a crash. It assumes no packet loss, and is exceeded in about one case in 10^5.</summary>
    /// <remarks>
    /// The bound covers the first accusation, the suspicion, and the time for both the accusation and the death to spread. More accusers shorten the suspicion,
    /// but they also need more time until each has probed the member. The formula uses the number of accusers that gives the earliest end.
    /// </remarks>
    public static TimeSpan DetectionBound(this ProtocolTiming timing, int members)
    {
        var first = PeriodsUntilAccused(1, members);
        var suspected = (timing.ProbeInterval * first) + timing.SuspicionDuration(0, members);
        for (var confirmations = 1; confirmations <= timing.ConfirmationsNeeded(members); confirmations++)
        {
            var confirmed = timing.ProbeInterval * PeriodsUntilAccused(confirmations + 1, members);
            var shortened = (timing.ProbeInterval * first) + timing.SuspicionDuration(confirmations, members);
            var ended = confirmed > shortened ? confirmed : shortened;
            suspected = ended < suspected ? ended : suspected;
        }

        return suspected + timing.ProbeTimeout + timing.IndirectTimeout + (timing.SpreadTime(members) * 2);
    }

    /// <summary>The duration of a suspicion that has the given number of confirmations.</summary>
    private static TimeSpan SuspicionDuration(this ProtocolTiming timing, int confirmations, int members) =>
        Suspicion.Length(timing.SuspicionMin(members), timing.SuspicionMax(members), confirmations, timing.ConfirmationsNeeded(members));

    /// <summary>The number of probe intervals within which <paramref name="accusers"/> members probe a given member, except in one case in 10^5.</summary>
    /// <remarks>
    /// With round-robin probing, each of n members probes the given member within 2n - 1 intervals (SWIM §4.3). On average, one member probes it per
    /// interval. The number of probes after t intervals is therefore Poisson-distributed with mean t.
    /// </remarks>
    private static int PeriodsUntilAccused(int accusers, int members)
    {
        var longest = (2 * members) - 1;
        for (var periods = 1; periods < longest; periods++)
        {
            double term = Math.Exp(-periods), probabilityOfFewer = 0;
            for (var i = 0; i < accusers; i++)
            {
                probabilityOfFewer += term;
                term *= (double)periods / (i + 1);
            }

            if (probabilityOfFewer < TailProbability)
            {
                return periods;
            }
        }

        return longest;
    }
}
