using Gossip.Simulation.Coordination;
using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The store in simulated clusters with faults: one order of operations explains all answers, with conditions and transactions.</summary>
public sealed class StoreWorldTests
{
    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Store_is_linearizable()
    {
        var (answered, sent) = (0, 0);
        for (var seed = 1; seed <= LongAttribute.Size(sample: 15, whole: 1000); seed++)
        {
            var history = StoreRun.Play(CoordinationRun.Draw((ulong)seed), out var violation);

            Assert.True(violation is null, $"seed {seed}: {violation?.Message}");
            answered += history.Count(operation => operation.Result is not null);
            sent += history.Count(operation => operation.WasSent);
        }

        Assert.True(sent > 15 * 2, $"only {sent} reads were answered by another node");
        Assert.True(answered > 15 * 20, $"only {answered} writes were answered");
    }

    [Fact]
    public void Simulation_detects_an_answer_from_an_older_value() => Assert.Contains(Enumerable.Range(1, 200), seed =>
    {
        StoreRun.Play(CoordinationRun.Draw((ulong)seed), out var violation, new StaleAnswer());
        return violation is not null;
    });

    [Fact]
    [Slow]
    public void Simulation_detects_a_refusal_whose_result_is_forgotten() => Assert.Contains(Enumerable.Range(1, 1000), seed =>
    {
        StoreRun.Play(CoordinationRun.Draw((ulong)seed), out var violation, new ForgottenRefusal());
        return violation is not null;
    });

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Store_is_linearizable_when_power_failures_tear_writes()
    {
        HashSet<WriteFate> fates = [];
        for (var seed = 1; seed <= LongAttribute.Size(sample: 14, whole: 200); seed++)
        {
            fates.UnionWith(StoreRun.PlayPowerFailures(CoordinationRun.Draw((ulong)seed), out var violation));

            Assert.True(violation is null, $"seed {seed}: {violation?.Message}");
        }

        Assert.Equal(Enum.GetValues<WriteFate>(), fates.Order());
    }

    [Fact]
    [Slow]
    public void Simulation_detects_a_reply_before_the_flush() => Assert.Contains(Enumerable.Range(1, 200), seed =>
    {
        StoreRun.PlayPowerFailures(CoordinationRun.Draw((ulong)seed), out var violation, new EarlyReply());
        return violation is not null;
    });
}
