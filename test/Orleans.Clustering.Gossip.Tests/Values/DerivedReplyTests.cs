using Gossip;
using Gossip.Messaging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A reply of a derived type stays whole for a caller that expects its base, as a stored value does.</summary>
public sealed class DerivedReplyTests
{
    private static readonly Discounted Offer = new("tea", 10);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reply_is_read_as_its_base_but_not_as_another_type(bool isSilo)
    {
        var (handler, caller) = isSilo ? (ValueNode.Silo(), ValueNode.Silo()) : (ValueNode.Worker(), ValueNode.Worker());

        var reply = Answer(handler, Offer);

        Assert.Equal(Offer, new ReplyFormat<Tariff>(caller.Types).Decode(reply));
        Assert.Throws<PayloadException>(() => new ReplyFormat<Unrelated>(caller.Types).Decode(reply));
        Assert.Throws<PayloadException>(() => new ReplyFormat<Discounted>(caller.Types).Decode(Answer(handler, new Tariff("tea"))));
    }

    [Fact]
    public void Reply_with_a_codec_of_its_own_is_read_as_its_base()
    {
        var (handler, caller) = (ValueNode.Worker(), ValueNode.Worker());
        handler.Types.Register<Discounted>(200, JsonCodec.Default);
        caller.Types.Register<Discounted>(200, JsonCodec.Default);

        Assert.Equal(Offer, new ReplyFormat<Tariff>(caller.Types).Decode(Answer(handler, Offer)));
    }

    private static MessagePayload Answer<T>(ValueNode handler, T value)
    {
        var reply = new ReplyFormat<T>(handler.Types).Encode(value, ValuePurpose.Sent);
        var sent = BundleFormat.Close(reply);
        return BundleFormat.Open(sent.Kind, sent.Encoded).AsReply(reply.ReplyType, headers: null);
    }

    [GenerateSerializer]
    internal record Tariff(string Product);

    [GenerateSerializer]
    internal sealed record Discounted(string Product, int Percent) : Tariff(Product);

    [GenerateSerializer]
    internal sealed record Unrelated(string Product);
}
