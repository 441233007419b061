using Gossip.Paxos;
using Gossip.Simulation;
using Gossip.Simulation.Coordination;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using Xunit;

namespace Gossip.Tests.Paxos;

/// <summary>A change is never applied again after its result has expired, however late its retry or its packet is.</summary>
public sealed class ForgottenResultTests
{
    private static readonly RegisterValue Empty = RegisterOrigin.Create(Guid.AllBitsSet, [BootstrapSetup.Acceptor(0)]).CreateInitialValue(TableState.Empty);
    private static readonly Change First = Insert(sequence: 1, default);

    private static int Seeds => LongAttribute.Size(sample: 6, whole: 100);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Increment_of_a_suspended_machine_counts_once()
    {
        var statuses = Enumerable.Range(1, Seeds).Select(seed => Run(seed).Suspend()).ToList();

        Assert.Contains(ClientStatus.Forgotten, statuses);
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Increment_whose_packets_arrive_again_minutes_later_counts_once() =>
        Assert.All(Enumerable.Range(1, Seeds), seed => Assert.Equal(ClientStatus.Done, Run(seed).Delay()));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Store_simulation_detects_a_repeated_increment(bool isSuspended)
    {
        var violation = Assert.Throws<ViolationException>(() =>
        {
            foreach (var run in Enumerable.Range(1, 20).Select(seed => Run(seed, new RepeatedChange())))
            {
                _ = isSuspended ? run.Suspend() : run.Delay();
            }
        });

        Assert.Contains("counted 2 times", violation.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Table_stays_linearizable_when_faults_outlast_the_results()
    {
        var runs = Enumerable.Range(1, 20).Select(seed => RegisterRun.Play(Forgetful(seed))).ToList();

        Assert.All(runs, run => Assert.True(run.Violation is null or { Rule: RegisterRun.NonVacuity }, $"seed {run.Seed}: {run.Violation?.Message}"));
        Assert.Contains(runs, run => run.Counts[Happening.Forgotten] > 0);
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Table_simulation_detects_a_repeated_change() => Assert.Contains(
        Enumerable.Range(1, 40),
        seed => RegisterRun.Play(Forgetful(seed), new UncheckedRetry()).Violation is { Rule: not (RegisterRun.NonVacuity or ScenarioRun.NoException) });

    [Fact]
    public void Change_is_refused_only_if_it_is_older_than_a_forgotten_result()
    {
        var applied = Empty.Apply(new Batch { Changes = [First] })!;
        var expired = Reread(applied.Apply(Reread(new Batch { Expired = [First.Id.Session], Forgotten = applied.Serial }))!);

        Assert.Equal(ChangeOutcome.Done, new BatchEvaluator(applied).Run(First, out _, Empty.Serial));
        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(expired).Run(First, out _, Empty.Serial));
        Assert.Equal(ChangeOutcome.Applied, new BatchEvaluator(expired).Run(Next(applied), out _, applied.Serial));
        Assert.Equal(ChangeOutcome.NeedsSerial, new BatchEvaluator(expired).Run(Next(applied), out _, Proposal.NoSerial));
        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(expired).Run(Next(applied), out _, expired.Serial + 1));
    }

    [Fact]
    public void Change_stays_refused_after_its_session_is_created_again()
    {
        var applied = Empty.Apply(new Batch { Changes = [First] })!;
        var again = applied.Apply([new Batch { Expired = [First.Id.Session], Forgotten = applied.Serial }, new Batch { Changes = [Next(applied)] }])!;

        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(again).Run(First, out _, Empty.Serial));
    }

    [Fact]
    public void Change_stays_refused_after_an_older_version_expired_its_result()
    {
        var expired = Empty.Apply([new Batch { Changes = [First] }, new Batch { Expired = [First.Id.Session] }])!;

        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(expired).Run(First, out _, Empty.Serial));
    }

    [Fact]
    public void Change_stays_refused_in_the_next_epoch_and_in_a_successor()
    {
        var expired = Empty.Apply([new Batch { Changes = [First] }, new Batch { Expired = [First.Id.Session], Seal = [BootstrapSetup.Acceptor(1)] }])!;
        var evaluation = new BatchEvaluator(RegisterValue.CreateInitial(Empty.Configuration, TableState.Empty));
        evaluation.Inherit(expired.Sessions, expired.Forgotten);
        var successor = evaluation.Finish(new HistoryId(Guid.NewGuid(), Empty.HistoryId.Incarnation, 1), [], []).Value;

        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(expired.OpenNextEpoch()).Run(First, out _, Empty.Serial));
        Assert.Equal(ChangeOutcome.Forgotten, new BatchEvaluator(successor).Run(First, out _, Empty.Serial));
        Assert.Equal(ChangeOutcome.Applied, new BatchEvaluator(successor).Run(First, out _, expired.Serial));
    }

    /// <summary>Released versions read and write every entry of the expired sessions, and drop unknown fields before they compute the digest.</summary>
    [Fact]
    public void Batch_with_a_forgotten_serial_reads_as_an_expiry_in_older_versions() => Assert.Equal(
        new Batch { Expired = [First.Id.Session, new NodeInstance(default, 7)] }.Encoded.ToArray(),
        new Batch { Expired = [First.Id.Session], Forgotten = 7 }.Encoded.ToArray());

    [Theory]
    [InlineData(null)]
    [InlineData(Proposal.NoSerial)]
    [InlineData(7L)]
    public void Proposal_without_a_serial_differs_from_one_of_an_older_version(long? after)
    {
        Assert.True(
            ProposalFormat.TryRead(ProposalFormat.Encode(new Proposal(First, TimeSpan.Zero, TakeOver: false, default, After: after)), out Proposal read));
        Assert.Equal(after, read.After);
    }

    private static LateChangeRun Run(int seed, CoordinationBug? bug = null) => new(CoordinationRun.Draw((ulong)seed), bug);

    /// <summary>Pauses and cuts last up to 3 s in these worlds, and callers wait for 6 s.</summary>
    private static RegisterSetup Forgetful(int seed) => RegisterRun.Draw((ulong)seed) with { SessionRetention = TimeSpan.FromSeconds(0.5) };

    private static Change Next(RegisterValue value) => Insert(sequence: 2, ((TableState)value.State).Version);

    private static Change Insert(ulong sequence, TableVersion version) => new(
        new ChangeId(PaxosCluster.Life(1), sequence),
        1,
        TableFormat.Encode(new InsertRow(version, $"{sequence}", new byte[1], IsTerminal: false, Floor: 0)));

    private static Batch Reread(Batch batch) => Batch.TryRead(batch.Encoded.Span, out var read) ? read : throw new InvalidDataException();

    private static RegisterValue Reread(RegisterValue value) =>
        RegisterValue.TryRead(value.Encoded.Span, TableFormat.Instance, out var read) ? read : throw new InvalidDataException();
}
