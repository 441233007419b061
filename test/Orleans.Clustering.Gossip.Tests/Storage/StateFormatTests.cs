using System.IO.Compression;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;
using Xunit;
using Cart = Orleans.Clustering.Gossip.Tests.GossipGrainStorageTests.Cart;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What is stored for a state, and which silos can read it.</summary>
public sealed class StateFormatTests(StateFormatTests.Services silo, ITestOutputHelper output) : IClassFixture<StateFormatTests.Services>
{
    private static readonly GrainId Grain = GrainId.Create("shop", "7");
    private static readonly Cart Book = new() { Items = ["book"] };

    private IGrainStorageSerializer Json => silo.Provider.GetRequiredService<IGrainStorageSerializer>();

    private OrleansGrainStorageSerializer Binary => ActivatorUtilities.CreateInstance<OrleansGrainStorageSerializer>(silo.Provider);

    [Fact]
    public void Other_state_than_subscriptions_stays_as_it_is() =>
        Assert.Equal(Json.Serialize(Book).ToArray(), Format(Json).Write(Grain, Book).ToArray());

    [Theory]
    [InlineData(0, 100)]
    [InlineData(1, 160)]
    [InlineData(100, 7_000)]
    [InlineData(5_000, 350_000)]
    public void Subscriptions_are_compact(int subscribers, int bytes)
    {
        var stream = Stream(subscribers);

        var value = stream.Write(Format(Json));

        output.WriteLine($"{subscribers} subscribers: {value.Length} bytes");
        Assert.Equal($"{stream}", $"{StreamState.Read(Format(Json), stream.Grain, value)}");
        Assert.InRange(value.Length, 1, bytes);
    }

    [Fact]
    public void Subscriptions_are_compact_with_the_binary_serializer()
    {
        var stream = Stream(subscribers: 1);
        Assert.Equal(stream.Write(Format(Json)).ToArray(), stream.Write(Format(Binary)).ToArray());
    }

    [Fact]
    public void Serializer_of_the_application_writes_subscriptions_too()
    {
        var (stream, format) = (Stream(subscribers: 1), Format(new Scrambler(Json)));

        var value = stream.Write(format).ToArray();

        Assert.EndsWith(Convert.ToHexString(Scrambler.Flip(stream.Serialize(Json))), Convert.ToHexString(value), StringComparison.Ordinal);
        Assert.Equal($"{stream}", $"{StreamState.Read(format, stream.Grain, value)}");
    }

    [Fact]
    public void Earlier_state_is_read_after_a_serializer_was_chosen()
    {
        var stream = Stream(subscribers: 2);
        foreach (var format in new[] { Format(Json), Format(Binary), Format(new Scrambler(Json)) })
        {
            Assert.Equal(Book.Items, format.Read<Cart>(Grain, Json.Serialize(Book))!.Items);
            Assert.Equal(Book.Items, format.Read<Cart>(Grain, format.Write(Grain, Book))!.Items);
            Assert.Equal($"{stream}", $"{StreamState.Read(format, stream.Grain, stream.Serialize(Json))}");
            Assert.Equal($"{stream}", $"{StreamState.Read(format, stream.Grain, stream.Write(Format(Json)))}");
        }
    }

    [Fact]
    public void Earlier_state_is_read_after_the_default_was_replaced()
    {
        using var other = new Services(static services => services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>());
        var format = new StateFormat("carts", other.Provider.GetRequiredService<IGrainStorageSerializer>(), other.Provider);

        Assert.Equal(Book.Items, format.Read<Cart>(Grain, Json.Serialize(Book))!.Items);
        Assert.Equal(Book.Items, format.Read<Cart>(Grain, Binary.Serialize(Book))!.Items);
    }

    [Fact]
    public void State_of_a_missing_serializer_or_a_newer_version_is_refused()
    {
        var value = Format(Binary).Write(Grain, Book).ToArray();
        Assert.Contains("SerializerKey", Assert.Throws<PayloadException>(() => Format(Json).Read<Cart>(Grain, value)).Message, StringComparison.Ordinal);

        value[4] = 99;
        Assert.Contains("newer version", Assert.Throws<PayloadException>(() => Format(Binary).Read<Cart>(Grain, value)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_or_endless_subscriptions_are_refused()
    {
        var huge = new byte[SubscriptionPacker.MaxUnpackedBytes + 1];
        using var packed = new MemoryStream();
        using (var deflate = new DeflateStream(packed, CompressionLevel.Fastest))
        {
            deflate.Write(huge);
        }

        Assert.Throws<PayloadException>(() => SubscriptionPacker.Unpack(Grain, packed.ToArray()));
        Assert.Throws<PayloadException>(() => SubscriptionPacker.Unpack(Grain, [0xFF, 0xFF]));
        Assert.Throws<CoordinationLimitException>(() => SubscriptionPacker.Pack(Grain, huge).Length);
    }

    /// <summary>These bytes are stored in clusters. Another compressor may write others, but these must stay readable.</summary>
    [Fact]
    public void Stored_subscriptions_stay_readable()
    {
        var stream = Stream(subscribers: 1);
        var value = Convert.FromHexString(
            "FF4753FE0283E9F004A926A49891339123AE4CF6812327483511EE91F8D222EB986B68A0676462A26768AE67686C04F5B1A1"
            + "A9B9B1A5898599A136C8A878E37810A56BAA6B50E1883D30169E1530118EF65B9CDFB2D4EB7E15DF02709090E968DF434FED"
            + "A15CA023EFFEE7E0737434344F364C35B64C4E35314B061A996A926A60646498946A90669C646A6C6A81880C00");
        Assert.Equal($"{stream}", $"{StreamState.Read(Format(Json), stream.Grain, value)}");
    }

    private static StreamState Stream(int subscribers)
    {
        var random = new Random(subscribers);
        return new StreamState(StreamState.NextGuid(random), subscribers, random);
    }

    private StateFormat Format(IGrainStorageSerializer chosen) => new("carts", chosen, silo.Provider);

    /// <summary>The services of a silo that is never started.</summary>
    public sealed class Services : IDisposable
    {
        private readonly IHost _host;

        public Services()
            : this(static _ => { })
        {
        }

        internal Services(Action<IServiceCollection> configure)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            configure(builder.UseOrleans(static silo => silo.UseGossipClustering()).Services);
            _host = builder.Build();
        }

        public IServiceProvider Provider => _host.Services;

        public void Dispose() => _host.Dispose();
    }

    /// <summary>Stands for a serializer that encrypts.</summary>
    internal sealed class Scrambler(IGrainStorageSerializer inner) : IGrainStorageSerializer
    {
        public static byte[] Flip(ReadOnlyMemory<byte> bytes) => [.. bytes.ToArray().Select(static value => (byte)~value)];

        public BinaryData Serialize<T>(T? input) => new(Flip(inner.Serialize(input)));

        public T? Deserialize<T>(BinaryData input) => inner.Deserialize<T>(new BinaryData(Flip(input)));
    }
}
