namespace Gossip.World;

/// <summary>How often the random scenarios need each excuse and limit. A bug that hides behind one of them raises its count.</summary>
internal static class UsualRates
{
    /// <summary>The rate of each limit and excuse that is not listed. It allows 3 runs in 100.</summary>
    private const int Rare = 1;

    /// <summary>The runs in 1000. <c>Gossip.World SCENARIO FIRST COUNT</c> prints the counts.</summary>
    private static readonly Dictionary<string, Dictionary<Excuse, int>> PerThousand = new(StringComparer.Ordinal)
    {
        ["deployments"] = new()
        {
            [Excuse.LostMajority] = 215,
            [Excuse.RemedyLacksWrites] = 125,
            [Excuse.MemoryLost] = 115,
            [Excuse.MissedAfterFailure] = 80,
            [Excuse.SecondTable] = 50,
            [Excuse.SuccessorLacksWrites] = 12,
            [Excuse.DisksAway] = 8,
            [Excuse.TwoClusters] = 6,
            [Excuse.HolderInEachStore] = 4,
        },
        ["checklist"] = new()
        {
            [Excuse.LostMajority] = 235,
            [Excuse.RemedyLacksWrites] = 120,
        },
        ["operators"] = new()
        {
            [Excuse.MemoryLost] = 300,
            [Excuse.SuccessorLacksWrites] = 30,
        },
        ["pods"] = new()
        {
            [Excuse.MemoryLost] = 200,
            [Excuse.LostMajority] = 70,
            [Excuse.RemedyLacksWrites] = 45,
            [Excuse.SuccessorLacksWrites] = 15,
            [Excuse.SecondTable] = 4,
        },
        ["laptops"] = new()
        {
            [Excuse.MissedAfterFailure] = 450,
            [Excuse.SuccessorLacksWrites] = 50,
        },
        ["deaths"] = new()
        {
            [Excuse.SuccessorLacksWrites] = 7,
        },
        ["outages"] = new()
        {
            [KnownLimit.NoPathForRenewal] = 1,
        },
        ["caches"] = new()
        {
            [Excuse.CacheCopiesLost] = 280,
        },
    };

    /// <summary>Allows five standard deviations above the mean of a Poisson distribution, and two runs more for the skew of rare events.</summary>
    public static int FindHighestCount(string scenario, Excuse excuse, int runs)
    {
        var rate = PerThousand.GetValueOrDefault(scenario)?.GetValueOrDefault(excuse, Rare) ?? Rare;
        var mean = runs * rate / 1000.0;
        return (int)(mean + (5 * Math.Sqrt(mean)) + 2);
    }
}
