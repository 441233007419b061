using System.Text;
using System.Text.Json.Serialization;
using Gossip;
using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Xunit;
using static Orleans.Clustering.Gossip.Tests.StoredValueTests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Where versions 0.4 and 0.5 promise opposites, the default warns, and the option gives the older rule.</summary>
public sealed class Version04RulesTests
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();

    private readonly MessageTypeRegistry _silo = new();
    private readonly Lines _log = [];

    public Version04RulesTests()
    {
        _silo.AddCodec(new OrleansCodec(Services));
        _silo.Warnings.Logger = _log;
    }

    public static TheoryData<bool> BothRules => [false, true];

    [Theory]
    [MemberData(nameof(BothRules))]
    public void Member_without_an_id_travels_only_by_the_old_rules(bool isOld)
    {
        _silo.Rules = CompatibilityRules.Of(isOld);
        var point = new Point { X = 1, Y = 2 };

        Assert.Equal(isOld ? 2 : 0, Pass(point).Y);
        Assert.Equal(isOld ? 2 : 0, Pass(new[] { point })[0].Y);
        AssertWarned(!isOld, "Point loses Y ");
    }

    [Theory]
    [MemberData(nameof(BothRules))]
    public void Untyped_number_is_a_long_only_by_the_old_rules(bool isOld)
    {
        _silo.Rules = CompatibilityRules.Of(isOld);

        Assert.IsType(isOld ? typeof(long) : typeof(int), Pass(new Dictionary<string, object> { ["count"] = 3 })["count"]);
        Assert.Equal(3, Pass(new Carrying<object>(3)).Value);
        Assert.Equal(Payment.Sample, Pass(Payment.Sample));
    }

    [Theory]
    [MemberData(nameof(BothRules))]
    public void Ignored_parameter_stays_behind_only_by_the_old_rules(bool isOld)
    {
        _silo.Rules = CompatibilityRules.Of(isOld);
        var payload = _silo.EncodeValue(new SignIn("ana", "open-sesame"), ValueUse.Stored).Payload;

        Assert.Equal(isOld, (MessageHostLink.Pack(payload) ?? payload.Encoded.ToArray()).AsSpan().IndexOf("open-sesame"u8) < 0);
        AssertWarned(!isOld, "SignIn reveals Password ");
    }

    [Theory]
    [MemberData(nameof(BothRules))]
    public void Parameters_in_another_order_are_found_only_by_the_old_rules(bool isOld)
    {
        var bundle = _silo.Encode(new CityFirst("Bern", "Main")).Payload.Bundle!;
        byte[] renamed = [.. BitConverter.GetBytes(_silo.NumberOf<StreetFirst>()), .. bundle.Orleans.Span[sizeof(int)..]];
        _silo.Rules = CompatibilityRules.Of(isOld);

        Assert.Equal(isOld ? "Bern" : "Main", _silo.Decode<StreetFirst>(new(bundle with { Orleans = renamed })).City);
        AssertWarned(!isOld, "StreetFirst was written by a program that has its parameters in another order");
    }

    [Fact]
    public void Types_that_lose_nothing_cause_no_warning()
    {
        Pass(new StreetFirst("Main", "Bern"));
        Pass(new OrleansCodecTests.Circle("red", 2));
        Pass(new OrleansCodecTests.Exposed<int> { Value = 7 });
        Pass(new Timed<GrainId>(GrainId.Create("shop", "7"), DateTime.UnixEpoch));
        _silo.EncodeValue(new Point { Y = 2 }, ValueUse.Stored);

        Assert.Empty(_log);
    }

    [Fact]
    public void Program_with_its_own_copy_of_the_types_reads_them()
    {
        var local = new Dot(new DateTime(2026, 7, 1, 0, 30, 0, DateTimeKind.Local));
        var universal = new Dot(DateTime.UnixEpoch);

        Assert.Equal(DateTimeKind.Local, FromOtherAssembly(local).At.Kind);
        Assert.Equal(universal, FromOtherAssembly<Figure>(universal));
        Assert.Equal(universal, FromOtherAssembly(new Carrying<Figure>(universal)).Value);

        T FromOtherAssembly<T>(T value)
        {
            var bundle = _silo.Encode(value).Payload.Bundle!;
            var written = Encoding.Latin1.GetString(bundle.Orleans.Span);
            Assert.Contains(",Orleans.", written, StringComparison.Ordinal);
            return _silo.Decode<T>(
                new(bundle with { Orleans = Encoding.Latin1.GetBytes(written.Replace(",Orleans.", ",Another.", StringComparison.Ordinal)) }));
        }
    }

    private T Pass<T>(T value) => _silo.Decode<T>(_silo.Encode(value).Payload);

    private void AssertWarned(bool isWarned, string text)
    {
        Assert.Equal(isWarned ? 1 : 0, _log.Count);
        Assert.All(_log, line => Assert.Matches($"{text}.*{nameof(GossipOptions.UseVersion04Rules)}", line));
    }

    [GenerateSerializer]
    internal sealed record SignIn(string Name, [property: JsonIgnore] string? Password);

    [GenerateSerializer]
    internal sealed record StreetFirst(string Street, string City);

    [GenerateSerializer]
    internal sealed record CityFirst(string City, string Street);

    [GenerateSerializer]
    [JsonDerivedType(typeof(Dot), "dot")]
    internal record Figure;

    [GenerateSerializer]
    internal sealed record Dot(DateTime At) : Figure;

    private sealed class Lines : List<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
