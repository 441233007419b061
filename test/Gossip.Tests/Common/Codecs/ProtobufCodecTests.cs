using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Gossip.Tests.Messaging;
using Xunit;

namespace Gossip.Tests.Codecs;

[Virtual]
public sealed class ProtobufCodecTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Request_and_reply_are_sent_as_Protobuf()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        foreach (var node in cluster.Nodes)
        {
            node.Types.RegisterProtobuf<Struct>(210);
            node.Types.RegisterProtobuf<StringValue>(211);
        }

        PayloadKind? kind = null;
        using var handler = b.Messages.HandleRequest<Struct, StringValue>((question, context, _) =>
        {
            kind = context.Payload.Kind;
            return new(new StringValue { Value = question.Fields["name"].StringValue });
        });
        var reply = await cluster.Run(a.Messages.RequestAsync<Struct, StringValue>(b.Id, Sample(), cancellationToken: Token));
        Assert.Equal("tea", reply.Value);
        Assert.Equal(PayloadKind.Protobuf, kind);
    }

    [Fact]
    public void Unregistered_or_malformed_message_throws_PayloadException()
    {
        var payload = MessagePayload.From(Sample(), ProtobufCodec.Default);
        Assert.Contains("RegisterProtobuf", Assert.Throws<PayloadException>(() => payload.Read<Any>(ProtobufCodec.Default)).Message, StringComparison.Ordinal);
        ProtobufCodec.Default.Add<Struct>();
        Assert.Equal(Sample(), payload.Read<Struct>(ProtobufCodec.Default));
        Assert.Throws<PayloadException>(() => ProtobufCodec.Default.Decode<Struct>(new byte[] { 0x0a, 0x7f }, contract: null));
        Assert.Contains(
            "another codec",
            Assert.Throws<PayloadException>(() => MessagePayload.From("text", ProtobufCodec.Default)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Message_without_a_required_field_is_refused()
    {
        ProtobufCodec.Default.Add<UninterpretedOption>();
        var whole = new UninterpretedOption { Name = { new UninterpretedOption.Types.NamePart { NamePart_ = "name", IsExtension = false } } };
        Assert.Equal(whole, MessagePayload.From(whole, ProtobufCodec.Default).Read<UninterpretedOption>(ProtobufCodec.Default));

        var partial = new UninterpretedOption { Name = { new UninterpretedOption.Types.NamePart { NamePart_ = "name" } } };
        Assert.Contains(
            "required",
            Assert.Throws<PayloadException>(() => ProtobufCodec.Default.Decode<UninterpretedOption>(partial.ToByteArray(), contract: null)).Message,
            StringComparison.Ordinal);
        Assert.Throws<PayloadException>(() => MessagePayload.From(partial, ProtobufCodec.Default));
    }

    [Fact]
    public async Task Node_without_the_Protobuf_codec_refuses_and_names_it()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        a.Types.RegisterProtobuf<Struct>(210);
        using var handler = b.Messages.Handle(210, (_, _) => default);
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(b.Id), Sample(), cancellationToken: Token).AsTask());
        Assert.StartsWith("unknown codec 5:", Assert.Single(result.Targets).Error, StringComparison.Ordinal);
    }

    internal static Struct Sample() => new()
    {
        Fields =
        {
            ["name"] = Value.ForString("tea"),
            ["list"] = Value.ForList(Value.ForNumber(1), Value.ForBool(true), Value.ForNull()),
        },
    };
}
