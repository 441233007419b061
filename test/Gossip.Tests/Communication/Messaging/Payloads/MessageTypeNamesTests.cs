using Gossip.Codecs;
using Gossip.Messaging;
using Gossip.Testing;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Payloads;

[Virtual]
public sealed class MessageTypeNamesTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(typeof(int?), "System.Int32")]
    [InlineData(typeof(Price[,]), "Gossip.Tests.Messaging.Payloads.MessageTypeNamesTests+Price[,]")]
    [InlineData(typeof(Dictionary<string, int[]>), "System.Collections.Generic.Dictionary`2[System.String,System.Int32[]]")]
    public void Name_has_no_assembly_or_version(Type type, string name) => Assert.Equal(name, TypeNames.Of(type));

    [Theory]
    [InlineData(5, "")]
    [InlineData(1, "58E807")] // not the fast path
    public void Named_message_has_fixed_bytes(int seconds, string timeout)
    {
        var (type, buffer) = (MessageTypeNumber.FromName("price"), new byte[64]);
        var writer = new WireWriter(buffer);

        Envelope.WriteShort(ref writer, MessageMode.Reliable, type, MessagePayload.FromText("hi"), created: 0, TimeSpan.FromSeconds(seconds));

        var body = buffer.AsSpan(1, buffer[0]);
        Assert.Equal($"283F78A291B28F063002{timeout}52026869", Convert.ToHexString(body));
        Assert.True(Envelope.TryReadShort(body, MessageMode.Reliable, sequence: 1, created: 0, out var read) && Envelope.StartsWithType(body, type));
        Assert.Equal(1642891426, read.Type);
    }

    [Fact]
    public void Two_names_with_one_hash_are_refused()
    {
        MessageTypeNumber.FromName("type63751");

        Assert.Contains(
            "'type63751' and 'type64385'",
            Assert.Throws<MessageTypeException>(() => MessageTypeNumber.FromName("type64385")).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Registration_may_follow_a_stored_value_but_not_a_message()
    {
        var types = new MessageTypeRegistry();
        types.EncodeValue(new Price("tea"));
        types.Encode(new Offer("tea"));

        types.Register<Price>(200);

        Assert.Equal((200, MessageTypeNumber.Unregistered), (types.EncodeValue(new Price("tea")).Number, types.EncodeValue(new Offer("tea")).Number));
        Assert.Contains("before its first use", Assert.Throws<MessageTypeException>(() => types.Register<Offer>(201)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Delivery.Reliable, 3)]
    [InlineData(Delivery.Reliable, 5 << 20)]
    [InlineData(Delivery.BestEffort, 3)]
    public async Task Name_selects_the_handler(Delivery delivery, int size)
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var b = await cluster.AddAsync("b", static options => options.MessageTypes.Register<Offer>(MessageTypeNumber.FromName(typeof(Price).FullName!)), Token);
        var heard = 0;
        b.Messages.HandleInline<Offer>((offer, _) => Interlocked.Add(ref heard, offer.Item.Length));
        cluster["a"].Messages.UseOutbound(static (message, next, token) => next(message, token));

        foreach (var target in new[] { Target.All, Target.Node(b.Id) })
        {
            var sending = cluster["a"].Messages.SendAsync(target, new Price(new('x', size)), new() { Delivery = delivery }, Token);
            Assert.True((await cluster.RunAsync(sending.AsTask(), Token)).Succeeded);
        }

        await cluster.UntilAsync(() => heard == 2 * size, cancellationToken: Token);
    }

    [Fact]
    public async Task Reply_is_checked_by_its_name_and_may_be_null()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        cluster["b"].Messages.HandleRequest<Price, Offer?>(static (price, _, _) => new(price.Item == "tea" ? new Offer("tea") : null));

        Assert.Equal(new Offer("tea"), await AskAsync<Offer>("tea"));
        Assert.Contains(nameof(Offer), (await Assert.ThrowsAsync<PayloadException>(() => AskAsync<Price>("tea"))).Message, StringComparison.Ordinal);
        Assert.Null(await AskAsync<Offer?>("milk"));
        Assert.Null(await AskAsync<string?>("milk"));
        Assert.Null(await AskAsync<int?>("milk"));
        Assert.False((await AskAsync<MessageReply>("milk")).TryRead<Offer>(out _));
        Assert.Contains("answered null", (await Assert.ThrowsAsync<PayloadException>(() => AskAsync<int>("milk"))).Message, StringComparison.Ordinal);

        cluster["b"].Messages.RequireSenderTag(cluster["b"].Messages.NumberOf<Price>(), "admin");
        var refusal = await Assert.ThrowsAsync<RemoteHandlerException>(() => AskAsync<Offer>("tea"));
        Assert.Contains($"{typeof(Price).FullName} are not allowed", refusal.Message, StringComparison.Ordinal);

        Task<T> AskAsync<T>(string item) => cluster.RunAsync(cluster["a"].Messages.RequestAsync<Price, T>(cluster.IdOf("b"), new Price(item), Token), Token);
    }

    [Fact]
    public async Task Slow_handler_is_reported_by_name()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        cluster["b"].Messages.LimitTime(TimeSpan.FromSeconds(1));
        cluster["b"].Messages.Handle<Price>(static async (_, _, token) => await Task.Delay(Timeout.Infinite, token));

        var result = await cluster.RunAsync(cluster["a"].Messages.SendAsync(Target.All, new Price("tea"), Token).AsTask(), Token);

        Assert.Contains($"{typeof(Price).FullName} took longer", Assert.Single(result.Targets).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_handler_is_reported_by_name()
    {
        var type = MessageTypeNumber.FromName("Shop.Unwanted");

        Assert.Equal("no handler for message type Shop.Unwanted", Answer.NoHandler($"no handler for message type {type}").Error);
        Assert.Contains("Shop.Unwanted", new NoHandlerException(default, type).Message, StringComparison.Ordinal);
    }

    private sealed record Price(string Item);

    private sealed record Offer(string Item);
}
