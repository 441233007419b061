using System.Text;
using Gossip;
using Gossip.Coordination;
using Gossip.Messaging;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;
using static Orleans.Clustering.Gossip.Tests.OrleansCodecTests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The two forms of a silo's values, and who reads which.</summary>
public sealed class BundleTests
{
    private static readonly ServiceProvider Services = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private static readonly Carrying<DateTime> Local = new(new DateTime(2026, 7, 1, 0, 30, 0, DateTimeKind.Local));

    private readonly MessageTypeRegistry _silo = new();
    private readonly MessageTypeRegistry _plain = new();

    public BundleTests() => _silo.AddCodec(new OrleansCodec(Services));

    [Fact]
    public void Stored_value_is_read_by_earlier_versions_as_bytes_and_as_another_type()
    {
        var audit = new Carrying<Dictionary<string, object>>(new() { ["user"] = "Zoë", ["count"] = 7 });
        var stored = Store<List<Carrying<Dictionary<string, object>>>>([audit]);

        Assert.Equal("Zoë", _plain.Decode<List<Carrying<Dictionary<string, object>>>>(stored)[0].Value["user"]);
        Assert.Equal("Zoë", Read<Plain<Dictionary<string, object>>[]>(stored)[0].Value["user"]);
        Assert.Equal(7, Read<List<Carrying<Dictionary<string, object>>>>(stored)[0].Value["count"]);
        Assert.Equal(_plain.EncodeValue(new[] { audit }).Payload.Encoded.ToArray(), Read<MessagePayload>(stored).Encoded.ToArray());
    }

    [Fact]
    public void Formats_keep_their_bytes()
    {
        var bundle = _silo.Encode(new Carrying<int>(7)).Payload.Bundle!;

        Assert.Equal("0804" + "120881A556616C756507" + "1A09133F683B20E8001DE0" + "2200" + "2801", Convert.ToHexString(BundleFormat.Encode(bundle).Span));
        Assert.Equal(
            "82" + "D908246F726C65616E73" + "C415" + "B1E0DDD2" + "080412001A09133F683B20E8001DE02200" + "A556616C756507",
            Convert.ToHexString(StoredBundle.Pack(bundle).Encoded.Span));
    }

    [Fact]
    public void Member_that_is_not_serialized_is_in_neither_form()
    {
        var stored = Encoding.Latin1.GetString(Store(new Login { User = "ann", Password = "hunter2" }).Encoded.Span);

        Assert.Contains("ann", stored, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", stored, StringComparison.Ordinal);
    }

    [Fact]
    public void Edited_value_is_not_read_from_its_outdated_second_form()
    {
        var edited = Store(new Carrying<int>(7)).Encoded.ToArray();
        edited[^1] = 8;

        Assert.Equal(8, Read<Carrying<int>>(new(PayloadKind.MessagePack, edited)).Value);
    }

    [Fact]
    public void Data_that_looks_like_a_second_form_stays_the_same_bytes()
    {
        var inner = Store(Local).Encoded.ToArray();

        Assert.Equal(inner, Read<List<byte[]>>(Store<List<byte[]>>([inner]))[0]);
        Assert.Equal(inner, Read<Carrying<byte[]>>(Store(new Carrying<byte[]>(inner))).Value);
    }

    [Fact]
    public void Changes_of_a_contract_work_in_both_directions()
    {
        Check(new Carrying<int>(3), new Renamed(3));
        Check(new Carrying<int>(3), new Carrying<long>(3));
        Check(new Carrying<double>(3), new Carrying<decimal>(3));
        Check(new Carrying<int>(3), new WithGrain(3, null));
        Check(new Carrying<Carrying<int>>(new(3)), new Carrying<Renamed>(new(3)));

        void Check<TOld, TNew>(TOld old, TNew next) => Assert.Equal((next, old), (Upgrade<TOld, TNew>(old), Upgrade<TNew, TOld>(next)));

        // Two releases of a type have one name, which two types of this process cannot have.
        TRead Upgrade<TWritten, TRead>(TWritten value)
        {
            var payload = _silo.EncodeValue(value).Payload;
            byte[] renamed = [.. BitConverter.GetBytes(_silo.NumberOf<TRead>()), .. (payload.Bundle?.Orleans ?? payload.Encoded).Span[sizeof(int)..]];
            return Read<TRead>(payload.Bundle is { } bundle ? StoredBundle.Pack(bundle with { Orleans = renamed }) : new(PayloadKind.Orleans, renamed));
        }
    }

    [Fact]
    public void Value_of_0_4_is_read_after_its_type_got_a_grain_reference() =>
        Assert.Equal(new WithGrain(7, null), Read<WithGrain>(_plain.EncodeValue(new Carrying<int>(7)).Payload));

    [Fact]
    public void Chosen_codec_decides_alone()
    {
        _silo.Register<int[]>(200, global::Gossip.Codecs.PayloadContracts.Reflect<int[]>(), global::Gossip.MessagePackCodec.Default);
        Assert.Null(_silo.Encode<int[]>([1]).Payload.Bundle);

        _silo.DefaultCodec = global::Gossip.JsonCodec.Default;
        Assert.True(_silo.Encode(Local).Payload is { Kind: PayloadKind.Json, Bundle: null });
    }

    [Fact]
    [Slow]
    public void Damaged_bundles_give_only_typed_errors()
    {
        var (random, bundle) = (new Random(1), _silo.Encode(new Circle("red", 2)).Payload.Bundle!);
        for (var round = 0; round < 4000; round++)
        {
            var isStored = round % 2 == 0;
            var bytes = (isStored ? StoredBundle.Pack(bundle).Encoded : BundleFormat.Encode(bundle)).ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next();
            bytes = round % 3 == 0 ? bytes[..random.Next(bytes.Length)] : bytes;

            var opened = isStored ? StoredBundle.Open(PayloadKind.MessagePack, bytes) : BundleFormat.Open(BundleFormat.Kind, bytes);
            _ = new StoreTransaction().Set("key", opened);
            Assert.True(Record.Exception(() => _silo.Decode<Shape>(opened)) is null or PayloadException, Convert.ToHexString(bytes));
        }
    }

    private MessagePayload Store<T>(T value) => StoredBundle.Pack(_silo.EncodeValue(value).Payload.Bundle!);

    private T Read<T>(MessagePayload stored) => StoreEntry.Create("key", stored, 1, _silo).Read<T>();

    [GenerateSerializer]
    internal sealed record WithGrain([property: Id(0)] int Value, [property: Id(1)] IEchoGrain? Source);

    [GenerateSerializer]
    internal sealed record Renamed([property: Id(0)] int NetValue);
}

#pragma warning disable ORLEANS0004 // the omitted [Id] is the subject
[GenerateSerializer]
internal sealed class Login
{
    [Id(0)]
    public string? User { get; set; }

    [field: NonSerialized]
    public string? Password { get; set; }

    public int WithoutId { get; set; }
}
#pragma warning restore ORLEANS0004
