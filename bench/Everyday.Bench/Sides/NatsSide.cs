using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip;
using NATS.Client.Core;

namespace Everyday.Bench.Sides;

/// <summary>NATS with its official client, without encryption or metrics. It acknowledges nothing. Records use the same codec as ours.</summary>
internal sealed class NatsSide : Side, INatsSerialize<Order>, INatsDeserialize<Order>
{
    private const string Question = "question", TypedQuestion = "question.record";

    private static readonly JsonTypeInfo<Order> Contract = JsonSerializerOptions.Default.GetTypeInfo<Order>();

    private NatsConnection Connection { get; set; } = null!;

    public override async Task StartAsync(AgentSettings settings)
    {
        // With the default capacity, the client would drop most of a burst.
        Connection = new NatsConnection(new NatsOpts { Url = $"nats://127.0.0.1:{settings.Ports[0]}", SubPendingChannelCapacity = 1 << 17 });
        if (settings.Number > 0)
        {
            await CountAsync(Three);
        }

        if (settings.Number == 1)
        {
            await CountAsync(One);
            await CountAsync(Grouped, "workers");
            var records = await Connection.SubscribeCoreAsync<Order>(PatternOf(Typed), serializer: this);
            var questions = await Connection.SubscribeCoreAsync<NatsMemoryOwner<byte>>(Question);
            var typedQuestions = await Connection.SubscribeCoreAsync<Order>(TypedQuestion, serializer: this);
            _ = Task.Run(async () =>
            {
                await foreach (var record in records.Msgs.ReadAllAsync())
                {
                    _ = record.Data is not null && Count();
                }
            });
            _ = Task.Run(async () =>
            {
                await foreach (var question in questions.Msgs.ReadAllAsync())
                {
                    question.Data.Dispose();
                    await question.ReplyAsync(Body);
                }
            });
            _ = Task.Run(async () =>
            {
                await foreach (var question in typedQuestions.Msgs.ReadAllAsync())
                {
                    await question.ReplyAsync(question.Data!, serializer: this);
                }
            });
        }

        await Connection.PingAsync(); // the server has the subscriptions now
    }

    public override Call Prepare(Work work) => work switch
    {
        Work.Request => async _ => (await Connection.RequestAsync<byte[], byte[]>(Question, Body)).Data is not null && Count(),
        Work.RequestRecord => async _ =>
            (await Connection.RequestAsync<Order, Order>(TypedQuestion, Record, requestSerializer: this, replySerializer: this)).Data is not null && Count(),
        Work.PublishRecord or Work.SendRecord => _ => SentAsync(Connection.PublishAsync(Typed, Record, serializer: this)),
        Work.PublishToThree => _ => SentAsync(Connection.PublishAsync(Three, Body)),
        Work.PublishToGroup => _ => SentAsync(Connection.PublishAsync(Grouped, Body)),
        _ => _ => SentAsync(Connection.PublishAsync(One, Body)),
    };

    public void Serialize(IBufferWriter<byte> bufferWriter, Order value) => MessagePackCodec.Default.Encode(bufferWriter, value, Contract);

    public Order? Deserialize(in ReadOnlySequence<byte> buffer) => MessagePackCodec.Default.Decode<Order>(buffer.IsSingleSegment ? buffer.First : buffer.ToArray(), Contract);

    private static async ValueTask<bool> SentAsync(ValueTask sending)
    {
        await sending;
        return true;
    }

    private async Task CountAsync(string topic, string? group = null)
    {
        var subscription = await Connection.SubscribeCoreAsync<NatsMemoryOwner<byte>>(PatternOf(topic), group);
        _ = Task.Run(async () =>
        {
            await foreach (var message in subscription.Msgs.ReadAllAsync())
            {
                message.Data.Dispose();
                Count();
            }
        });
    }
}
