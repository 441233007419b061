using Gossip.Paxos;
using Gossip.Simulation;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class RegisterSimulationTests
{
    private const int SeedsForABug = 40;

    private static readonly Happening[] Transfers = [Happening.WholeTransfer, Happening.DifferenceTransfer, Happening.RefusedTransfer];

    private static readonly ExplorationBounds Rivals = new() { Operations = 1, Reconfigurations = 0, Restarts = 1 };

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Registers_keep_all_guarantees_in_random_simulations()
    {
        var seeds = LongAttribute.Size(sample: 4, whole: 150);
        var campaign = RegisterCampaign.Play(1, seeds, Environment.ProcessorCount);

        Assert.Empty(campaign.Violations.Select(run => $"seed {run.Seed}: {run.Violation!.Message}"));
        Assert.True(campaign.Vacuous < seeds / 2, $"{campaign.Vacuous} seeds were too quiet to count");
        if (!LongAttribute.IsWanted)
        {
            return; // a sample is too small for everything to happen in it
        }

        foreach (var happening in RegisterCounts.All.Except(
            [
                Happening.RecordsLost, Happening.Unknown, Happening.Forgotten, Happening.NewcomerKilled,
                Happening.TurnedBack, Happening.FoundedUnheard, Happening.DirectoryRemoved, .. Transfers,
            ]))
        {
            Assert.True(campaign.Counts[happening] > 0, $"no {happening}");
        }
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Registers_whose_state_travels_in_chunks_keep_all_guarantees()
    {
        var campaign = RegisterCampaign.Play(1, LongAttribute.Size(sample: 2, whole: 24), Environment.ProcessorCount, isLarge: true);

        Assert.Empty(campaign.Violations.Select(run => $"seed {run.Seed}: {run.Violation!.Message}"));
        Happening[] expected = LongAttribute.IsWanted
            ? [.. Transfers, Happening.Lost, Happening.Restart, Happening.Replacement, Happening.Succession, Happening.Recovery]
            : [Happening.WholeTransfer];
        Assert.All(expected, happening => Assert.True(campaign.Counts[happening] > 0, $"no {happening}"));
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Any_two_of_three_nodes_write_after_faults_that_pass()
    {
        for (var seed = 1; seed <= LongAttribute.Size(sample: 2, whole: 30); seed++)
        {
            AssertKept(RegisterRun.Play(RegisterRun.DrawPassingFaults((ulong)seed)));
        }
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Failure_that_counts_as_a_departure_leaves_two_nodes_unable_to_write() => Assert.Contains(
        Enumerable.Range(1, SeedsForABug).Select(seed => RegisterRun.Play(RegisterRun.DrawPassingFaults((ulong)seed), new FailureAsDeparture()).Violation),
        violation => violation is { Rule: AnyMajority.Rule } && violation.Message.Contains("cannot write", StringComparison.Ordinal));

    /// <summary>
    /// Three, five and seven nodes, and enough nodes for five voters; each kind of bootstrap; and wrong clocks with and without a version floor.
    /// </summary>
    [Fact]
    public void Simulation_seeds_cover_every_kind_of_setup()
    {
        const int Seeds = 40;
        var setups = Enumerable.Range(1, Seeds).Select(seed => RegisterRun.Draw((ulong)seed)).ToList();

        Assert.Empty(new[] { 3, 5, 7, VoterPolicy.LargeCluster }.Except(setups.Select(setup => setup.Nodes)));
        Assert.Empty(Enum.GetValues<Opening>().Except(setups.Select(setup => setup.Opening)));
        Assert.Empty(Enum.GetValues<Disaster>().Except(setups.Select(setup => setup.Disaster)));
        Assert.Equal([false, true], setups.Where(setup => setup.Skew == TimeSpan.FromMinutes(5)).Select(setup => setup.HasFloor).Distinct().Order());
    }

    /// <summary>
    /// Voters were not replaced. A node that once refused to vote was never chosen again, and an acceptor whose reply was lost counted as silent for ever.
    /// </summary>
    [Theory]
    [InlineData(1016)]
    [InlineData(1216)]
    [Slow]
    public void Seed_that_found_a_bug_keeps_all_guarantees(ulong seed) => AssertKept(RegisterRun.Play(RegisterRun.DrawPlain(seed)));

    /// <summary>Bootstrap nodes were restarted with another list, and one of them created the register with the former stores of the others.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(1232)]
    [InlineData(1353)]
    public void Bootstrap_does_not_use_stores_that_are_gone(ulong seed)
    {
        var run = RegisterRun.Play(RegisterRun.Draw(seed));

        AssertKept(run);
        Assert.Equal(1, run.Counts[Happening.OneListDiffered]);
    }

    /// <summary>Seeds at which the majorities of two lists created a register each.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(6)]
    public void Nodes_with_two_bootstrap_lists_create_no_register_and_say_why(ulong seed)
    {
        var run = RegisterRun.Play(
            RegisterRun.Draw(seed) with { Opening = Opening.TwoLists, Founders = 3, Nodes = 7, IsByNumber = false, Disaster = Disaster.None, Drift = 0 });

        AssertKept(run);
        Assert.Equal(1, run.Counts[Happening.TwoLists]);
    }

    /// <summary>Bootstrap nodes voted before they knew of another list, so no register was created. Once the lists are equal, one is created.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(301672)]
    [InlineData(302005)]
    [InlineData(303404)]
    [InlineData(302446)]
    [InlineData(302769)]
    [InlineData(303904)]
    [InlineData(304816)]
    public void Votes_on_a_wrong_list_do_not_block_bootstrap_with_the_right_one(ulong seed)
    {
        var run = RegisterRun.Play(RegisterRun.Draw(seed));

        AssertKept(run);
        Assert.Equal(1, run.Counts[Happening.OneListDiffered] + run.Counts[Happening.TwoLists]);
    }

    [Fact]
    [Slow]
    public void Same_seed_gives_the_same_run()
    {
        var (first, again, other) = (RegisterRun.Play(RegisterRun.Draw(3)), RegisterRun.Play(RegisterRun.Draw(3)), RegisterRun.Play(RegisterRun.Draw(4)));

        Assert.Equal((first.Hash, first.Events), (again.Hash, again.Events));
        Assert.NotEqual(first.Hash, other.Hash);
    }

    /// <summary>Each injected bug fails within some seeds. Rare ones start at a seed that finds them.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(nameof(SkippedFlush), 1)]
    [InlineData(nameof(LowerBallot), 1)]
    [InlineData(nameof(UnchosenSeal), 1)]
    [InlineData(nameof(RepeatedInstall), 145)]
    [InlineData(nameof(SealedRead), 1)]
    [InlineData(nameof(ReboundFounder), 14)]
    [InlineData(nameof(ReusedStore), 3)]
    [InlineData(nameof(OneReplicaRead), 1)]
    [InlineData(nameof(WrongBase), 1)]
    [InlineData(nameof(HeldStateForAny), 1)]
    [InlineData(nameof(PromiseWithoutState), 1)]
    [InlineData(nameof(ForgottenBasis), 1)]
    public void Injected_bug_is_seen(string name, int firstSeed)
    {
        for (var seed = firstSeed; seed < firstSeed + SeedsForABug; seed++)
        {
            var bug = RegisterBug.All[name]();
            if (RegisterRun.Play(bug.Draw((ulong)seed), bug).Violation is { Rule: not (RegisterRun.NonVacuity or ScenarioRun.NoException) })
            {
                return;
            }
        }

        Assert.Fail($"{name} was not seen");
    }

    /// <summary>Two proposers, and an acceptor that promised the second and restarted before the first one's change came to it.</summary>
    [Theory]
    [InlineData(nameof(EarlyPromise), true)]
    [InlineData(nameof(ForgottenPromises), true)]
    [InlineData("", false)]
    public void Acceptor_keeps_its_promise_after_a_restart(string name, bool isSeen)
    {
        string[] steps =
        [
            "call p0->a0 Prepare",
            "call p0->a1 Prepare",
            "call p0->a0 Accept 1:",
            "call p0->a1 Accept 1:",
            "call p1->a0 Prepare 1:",
            "call p1->a1 Prepare 1:",
            "call p1->a1 Prepare 3:",
            "call p1->a2 Prepare 3:",
            "restart a1",
            "call p0->a0 Accept 2:",
            "call p0->a1 Accept 2:",
            "call p1->a2 Accept 3:",
            "call p1->a1 Accept 3:",
        ];
        if (isSeen)
        {
            steps = [.. steps, "call p1->a1 Accept 3:"]; // it has another value than it reported, so it gets the whole value
        }

        var walk = Exploration.Walk(Rivals with { Operations = 2 }, name.Length == 0 ? new RegisterBug() : RegisterBug.All[name](), steps);

        Assert.Equal(isSeen, walk.Violation is not null);
    }

    /// <summary>One proposer has sealed an epoch, and a second one takes it over.</summary>
    [Theory]
    [InlineData(nameof(ForgottenSeal), true)]
    [InlineData("", false)]
    public void Acceptor_reports_its_seal_to_the_next_proposer(string name, bool isSeen)
    {
        string[] steps =
        [
            "call p0->a0 Prepare",
            "call p0->a1 Prepare",
            "call p0->a0 Accept 1:",
            "call p1->a0 Prepare 1:",
            "reconfigure",
            "call p0->a1 Query",
            "call p0->a2 Query",
            "call p0->a1 Accept 1:",
            "call p1->a1 Prepare 1:",
            "call p0->a0 Accept 2:",
            "call p0->a1 Accept 2:",
            "call p1->a0 Prepare 3:",
            "call p1->a1 Prepare 3:",
            "call p1->a0 Accept 3:",
            "call p1->a1 Accept 3:",
        ];
        if (isSeen)
        {
            steps = [.. steps, "call p1->a0 Accept 3:", "call p1->a1 Accept 3:"]; // they have another value than they reported
        }

        var walk = Exploration.Walk(new ExplorationBounds(), name.Length == 0 ? new RegisterBug() : RegisterBug.All[name](), steps);

        Assert.Equal(isSeen, walk.Violation is not null);
    }

    [Fact]
    [Slow]
    public void Exhaustive_exploration_of_a_reconfiguration_finds_no_violation()
    {
        var exploration = Exploration.Run(new ExplorationBounds { Proposers = 1, Operations = 1 });
        TestContext.Current.TestOutputHelper?.WriteLine(exploration.ToString());

        Assert.Null(exploration.Violation);
        Assert.True(exploration is { IsComplete: true, LastEpoch: 2 }, exploration.ToString());
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Plain_exploration_finds_an_injected_bug() =>
        Assert.NotNull(Exploration.Run(Rivals with { Restarts = 0, MaxStates = 100_000 }, new LowerBallot()).Violation);

    /// <summary>A change of the protocol may make a seed too quiet to count, which breaks no promise.</summary>
    private static void AssertKept(RegisterResult run) => Assert.True(run.Violation is null or { Rule: RegisterRun.NonVacuity }, run.Violation?.Message);
}
