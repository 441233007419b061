using System.Reflection;
using Gossip;
using Gossip.SiloProgram.Survey;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Each sample returns equal, but for those that are listed.</summary>
public sealed class SurveySampleTests(StateStorage storage) : IClassFixture<StateStorage>
{
    /// <summary>No value tells these private fields from data.</summary>
    private const string Bookkeeping = "dirty-flag index-after-lookup loaded-at pattern-after-use stopwatch";

    /// <summary>Orleans' other providers change these, or cannot read them.</summary>
    private const string BeyondJson = "bit-array chain-of-300 checked-on-load clamping-setter date-as-object embedding-memory grain-id-keys json-element "
        + "json-object priority-queue reserved-key tuple-keys typed-id-keys";

    [Theory]
    [InlineData(WriteWay.State, $"{Bookkeeping} {BeyondJson}", "shared-list")]
    [InlineData(
        WriteWay.EntryOfSilo,
        $"{Bookkeeping} bit-array lazy-list lazy-tags list-without-id priority-queue text-builder",
        "current-item list-and-index shared-list")]
    public async Task Samples_return_equal(WriteWay way, string refused, string withSharedObjects)
    {
        var outcomes = await JudgeAsync(way, SurveySample.All);

        Assert.Equal(refused.Split(' ').Order(StringComparer.Ordinal), outcomes[SurveyOutcome.Refused]);
        Assert.Equal(withSharedObjects.Split(' '), outcomes[SurveyOutcome.Changed]);
        Assert.Empty(outcomes[SurveyOutcome.Unreadable]);
    }

    [Fact]
    public async Task Plain_classes_are_sent_unless_they_have_private_content()
    {
        var outcomes = await JudgeAsync(WriteWay.Message, SurveySample.Plain);

        Assert.Equal($"{Bookkeeping} lazy-tags".Split(' ').Order(StringComparer.Ordinal), outcomes[SurveyOutcome.Refused]);
        Assert.Equal(["completion", "index-before-lookup", "pattern-in-getter", "pending-events"], outcomes[SurveyOutcome.Equal]);
    }

    private async Task<ILookup<SurveyOutcome, string>> JudgeAsync(WriteWay way, SurveySample[] samples)
    {
        var method = typeof(SurveySampleTests).GetMethod(nameof(Write), BindingFlags.Instance | BindingFlags.NonPublic)!;
        var outcomes = await Task.WhenAll(samples.OrderBy(static sample => sample.Name, StringComparer.Ordinal).Select(async sample =>
        {
            var read = (Func<object?>)method.MakeGenericMethod(sample.Type).Invoke(this, [way, sample.Create()])!;
            return (sample.Name, Outcome: await sample.JudgeAsync(() => Task.FromResult(read())));
        }));
        return outcomes.ToLookup(static each => each.Outcome, static each => each.Name);
    }

    private Func<object?> Write<T>(WriteWay way, T value)
    {
        try
        {
            var read = storage.Write(way, value);
            return () => read();
        }
        catch (Exception e) when (e is PayloadException or MessageTypeException or Newtonsoft.Json.JsonException)
        {
            return static () => null;
        }
    }
}
