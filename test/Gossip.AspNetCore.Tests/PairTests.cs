using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests each pair of transports. The load would delay the probes of other tests, so nothing else runs beside them.</summary>
[Collection(Name)]
[CollectionDefinition(Name, DisableParallelization = true)]
[Real]
public sealed class PairTests(PairRuns runs) : IClassFixture<PairRuns>
{
    private const string Name = "pairs";

    public static TheoryData<Way, Way> Pairs => [.. PairRuns.All];

    /// <summary>The nodes join, exchange messages and metadata, detect that one is killed, and let it rejoin.</summary>
    [Theory]
    [MemberData(nameof(Pairs))]
    public Task Two_nodes_work_together_over_each_pair_of_transports(Way one, Way other) => runs.Of(one, other);
}
