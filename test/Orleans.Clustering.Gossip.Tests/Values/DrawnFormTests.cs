using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Gossip;
using Gossip.Messaging;
using Gossip.SiloProgram.Values;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Seeds draw types and values. <c>GOSSIP_FIRST_SEED</c> chooses other ones.</summary>
[Slow]
public sealed class DrawnFormTests(StateStorage storage) : IClassFixture<StateStorage>
{
    private const int Seeds = 400;
    private const int RiskyValuesOfType = 4;

    /// <summary>Far above the usual milliseconds, and far below the hours of a comparison that doubles with each level.</summary>
    private static readonly TimeSpan LongestWrite = TimeSpan.FromSeconds(20);

    private static readonly int FirstSeed = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_FIRST_SEED") ?? "1", CultureInfo.InvariantCulture);

    private static readonly Regex UsualComparers = new(
        @"(CollisionResistant\w+|CollisionSafeComparer|\w*EqualityComparer)(`\d)?", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture);

    private readonly ValueNode _silo = ValueNode.Silo();
    private readonly ValueNode _worker = ValueNode.Worker();
    private bool _isRisky;

    [Fact]
    public void Message_arrives_as_the_argument_of_a_grain_call()
    {
        var faults = Play(nameof(Send), static text => text).Where(static result => result.Returned != result.Expected);

        AssertNone(faults);
    }

    [Fact]
    public void Value_that_a_silo_stores_returns_equal_or_is_refused()
    {
        var results = Play(nameof(StoreOnSilo), ValueText.AsStored);

        AssertNone(results.Where(static result => result.Returned is { } returned && returned != result.Expected));
        Assert.InRange(results.Count(static result => result.Returned is null), 1, Seeds / 4); // those with a converter that need Orleans' form
    }

    [Fact]
    public void Value_with_harmless_converters_is_never_refused()
    {
        _silo.Types.DeclareConverterHarmless<Sku>();
        _silo.Types.DeclareConverterHarmless<CustomerId>();

        AssertNone(Play(nameof(StoreOnSilo), ValueText.AsStored).Where(static result => result.Returned != result.Expected));
    }

    [Fact]
    public void Worker_reads_each_value_that_a_silo_has_stored_by_name()
    {
        var results = Play(nameof(ReadOnWorker), WithUsualComparers).FindAll(static result => result.Returned is not null);

        AssertNone(results.Where(static result => result.Returned != result.Expected));
        Assert.InRange(results.Count, Seeds / 4, Seeds);
    }

    /// <summary>
    /// Each kept value is read and judged by its fields, also if the writer has skipped its check, so a wrong proof fails. The least shares of kept values show
    /// that no way refuses all.
    /// </summary>
    [Theory]
    [InlineData(nameof(StoreOnSilo), 50)]
    [InlineData(nameof(StoreOnWorker), 20)]
    [InlineData(nameof(SendFromWorker), 20)]
    [InlineData(nameof(StoreAsJson), 10)]
    [InlineData(nameof(SaveAsState), 40)]
    public void Risky_value_returns_equal_or_is_refused(string way, int leastPercent)
    {
        _silo.Types.DeclareConverterHarmless<Sku>();
        _silo.Types.DeclareConverterHarmless<CustomerId>();
        _isRisky = true;

        var results = Play(way, WithUsualComparers);

        AssertNone(results.Where(static result => result.Returned is { } returned && returned != result.Expected));
        Assert.InRange(results.Count(static result => result.Returned is not null), results.Count * leastPercent / 100, results.Count - 1);
    }

    /// <summary>A worker's collections have comparers that resist chosen keys.</summary>
    private static string WithUsualComparers(string text) => UsualComparers.Replace(ValueText.AsStored(text), "default");

    private static TValue? UnlessRefused<TValue>(Func<TValue> write)
    {
        try
        {
            return write();
        }
        catch (PayloadException)
        {
            return default;
        }
    }

    private static void AssertNone(IEnumerable<Result> faults) => Assert.True(!faults.Any(), string.Join('\n', faults.Take(20)));

    private List<Result> Play(string way, Func<string, string> show)
    {
        var method = typeof(DrawnFormTests).GetMethod(way, BindingFlags.Instance | BindingFlags.NonPublic)!;
        return [.. Enumerable.Range(FirstSeed, Seeds).SelectMany(PlaySeed)];

        IEnumerable<Result> PlaySeed(int seed)
        {
            var drawn = new ValueDraw(seed, _isRisky).Draw();
            var further = Enumerable.Range(1, _isRisky ? RiskyValuesOfType - 1 : 0).Select(_ => drawn with { Value = drawn.DrawAgain() });
            return further.Prepend(drawn).Select(each => PlayValue(seed, each));
        }

        Result PlayValue(int seed, DrawnValue drawn)
        {
            var type = $"{ValueText.NameOf(drawn.Value.GetType())} as {drawn.Read.Name}";
            var before = (ValueText.Of(drawn.Value), StaticData.Text);
            var start = Stopwatch.GetTimestamp();
            try
            {
                var (expected, returned) = ((object, object?))method.MakeGenericMethod(drawn.Written, drawn.Read).Invoke(this, [drawn.Value])!;
                Assert.True(Stopwatch.GetElapsedTime(start) < LongestWrite, $"Seed {seed}, {type} is slow.");
                Assert.True(before == (ValueText.Of(drawn.Value), StaticData.Text), $"Seed {seed}, {type} has changed the value or static data.");
                return new(seed, type, show(ValueText.Of(expected)), returned is null ? null : show(ValueText.Of(returned)));
            }
            catch (TargetInvocationException e)
            {
                throw new InvalidOperationException($"Seed {seed}, {type}", e.InnerException);
            }
        }
    }

    private (object, object?) Send<TWritten, TRead>(TWritten value)
    {
        var orleans = ValueNode.OrleansServices.GetRequiredService<Serializer>();
        return (orleans.Deserialize<object>(orleans.SerializeToArray<object>(value!))!, _silo.Receive<TRead>(_silo.Send(value)));
    }

    private (object, object?) StoreOnSilo<TWritten, TRead>(TWritten value) => (value!, TryStore(value) is { } stored ? _silo.Read<TRead>(stored) : null);

    private (object, object?) ReadOnWorker<TWritten, TRead>(TWritten value) =>
        (value!, TryStore(value) is { Kind: PayloadKind.MessagePack } stored ? _worker.Read<TRead>(stored) : null);

    private (object, object?) StoreOnWorker<TWritten, TRead>(TWritten value) =>
        (value!, UnlessRefused<MessagePayload?>(() => _worker.Store(value)) is { } stored ? _worker.Read<TWritten>(stored) : null);

    private (object, object?) SendFromWorker<TWritten, TRead>(TWritten value) => (
        value!,
        UnlessRefused<MessagePayload?>(() => BundleFormat.Close(_worker.Types.EncodeValue(value).Payload)) is { } sent
            ? _worker.Receive<TWritten>(sent)
            : null);

    private (object, object?) StoreAsJson<TWritten, TRead>(TWritten value)
    {
        _worker.Types.DefaultCodec = global::Gossip.JsonCodec.Default;
        return StoreOnWorker<TWritten, TRead>(value);
    }

    private (object, object?) SaveAsState<TWritten, TRead>(TWritten value) =>
        (value!, UnlessRefused(() => storage.Write(value)) is { } stored ? storage.Read<TWritten>(stored) : null);

    private MessagePayload? TryStore<T>(T value) => UnlessRefused<MessagePayload?>(() => _silo.Store(value));

    /// <summary>What was returned is null if the write was refused.</summary>
    private sealed record Result(int Seed, string Type, string Expected, string? Returned)
    {
        public override string ToString()
        {
            var start = Math.Max(0, Expected.AsSpan().CommonPrefixLength(Returned) - 30);
            return $"Seed {Seed}, {Type}: {string.Concat((Returned ?? "refused").Skip(start).Take(100))} for {string.Concat(Expected.Skip(start).Take(100))}";
        }
    }
}
