using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Tests several handlers of a type, and handlers of base types, on nodes without Orleans.</summary>
[Virtual]
public sealed class RelatedHandlerTests
{
    private readonly MessagingCluster _cluster = MessagingCluster.Of(2);
    private readonly ConcurrentQueue<string> _heard = [];

    public RelatedHandlerTests()
    {
        _cluster.Publish();
    }

    [JsonDerivedType(typeof(Card), "card")]
    private interface IPayment;

    [MessagePack.Union(0, typeof(Circle))]
    public interface IShape;

    private GossipMessaging Receiver => _cluster.Nodes[1].Messages;

    [Fact]
    public async Task Own_type_of_the_value_decides_and_its_bases_stand_in()
    {
        using (Hear<Card>())
        {
            Assert.Equal(["Card: Card { Number = 7 }"], await SendAsync<IPayment>(new Card(7)));
            Hear<IPayment>();
            Assert.Equal(["Card: Card { Number = 7 }"], await SendAsync<IPayment>(new Card(7)));
            Assert.Equal(["Card: Card { Number = 7 }"], await SendAsync(new Card(7)));
        }

        Hear<Payment>();
        Assert.Equal(["IPayment: Card { Number = 7 }", "Payment: Card { Number = 7 }"], await SendAsync(new Card(7)));
        Assert.Equal(["IPayment: Card { Number = 7 }", "Payment: Card { Number = 7 }"], await SendAsync<Payment>(new Card(7)));
    }

    [Fact]
    public async Task Value_in_the_format_of_its_base_is_read_as_that_base()
    {
        Hear<IShape>();
        Hear<Circle>();
        Hear<Fruit>();
        Hear<Apple>();

        Assert.Equal(["IShape: Circle { Radius = 2 }"], await SendAsync<IShape>(new Circle(2)));
        Assert.Equal(["Circle: Circle { Radius = 2 }"], await SendAsync(new Circle(2)));
        Assert.Equal(["Fruit: Apple { Grams = 90 }"], await SendAsync<Fruit>(new Apple(90)));
    }

    [Fact]
    public async Task Reply_in_the_format_of_its_base_is_read_as_that_base()
    {
        Receiver.HandleRequest<int, IShape>(static (radius, _, _) => new(new Circle(radius)));

        var asking = _cluster.Nodes[0].Messages.RequestAsync<int, IShape>(Target.All, 2, cancellationToken: TestContext.Current.CancellationToken);

        Assert.Equal(new Circle(2), await _cluster.Run(asking));
    }

    [Fact]
    public async Task Middleware_sees_the_type_whose_handler_runs()
    {
        Hear<IPayment>();
        Receiver.Use(
            (context, next, token) => context.Type == Receiver.NumberOf<IPayment>() ? throw new InvalidOperationException("guarded") : next(context, token));

        Assert.Equal(["guarded"], await SendAsync(new Card(7)));
    }

    [Fact]
    public async Task Request_goes_to_the_most_specific_handler()
    {
        Receiver.HandleRequest<IPayment, string>(static (_, _, _) => new("interface"));
        Receiver.HandleRequest<Payment, string>(static (payment, _, _) => new($"base: {payment}"));

        var asking = _cluster.Nodes[0].Messages.RequestAsync<Card, string>(Target.All, new Card(7), cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal("base: Card { Number = 7 }", await _cluster.Run(asking));
    }

    [Fact]
    public async Task All_handlers_run_until_each_is_disposed_and_a_failure_names_its_own()
    {
        var (first, failing) = (Hear<int>(), Receiver.Handle<int>(Fail));
        Assert.Equal([$"1 of 2 handlers: {GetType()}.Fail: broken", "Int32: 7"], await SendAsync(7));

        failing.Dispose();
        failing.Dispose();
        Assert.Equal(["Int32: 7"], await SendAsync(7));

        first.Dispose();
        Assert.Equal(["no handler for message type System.Int32"], await SendAsync(7));
        Assert.StartsWith("no handler", Assert.Single(await SendAsync(new Card(7))), StringComparison.Ordinal);
    }

    private static ValueTask Fail(int message, MessageContext context, CancellationToken token) => throw new InvalidOperationException("broken");

    private IDisposable Hear<T>() => Receiver.Handle<T>((message, _, _) =>
    {
        _heard.Enqueue($"{typeof(T).Name}: {message}");
        return default;
    });

    /// <summary>Returns what the handlers got, and the error.</summary>
    private async Task<string[]> SendAsync<T>(T message)
    {
        _heard.Clear();
        var sent = await _cluster.Run(_cluster.Nodes[0].Messages.SendAsync(Target.All, message).AsTask());
        return [.. _heard.Append(sent.Targets[0].Error).OfType<string>().Order(StringComparer.Ordinal)];
    }

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment : IPayment;

    private sealed record Card(int Number) : Payment;

    [MessagePack.MessagePackObject]
    public sealed record Circle([property: MessagePack.Key(0)] int Radius) : IShape;

    [JsonConverter(typeof(FruitConverter))]
    private abstract record Fruit;

    private sealed record Apple(int Grams) : Fruit;

    /// <summary>Names the member otherwise than the class does.</summary>
    private sealed class FruitConverter : JsonConverter<Fruit>
    {
        public override Fruit Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new Apple(JsonElement.ParseValue(ref reader).GetProperty("apple").GetInt32());

        public override void Write(Utf8JsonWriter writer, Fruit value, JsonSerializerOptions options)
        {
            writer.WriteStartObject();
            writer.WriteNumber("apple", ((Apple)value).Grams);
            writer.WriteEndObject();
        }
    }
}
