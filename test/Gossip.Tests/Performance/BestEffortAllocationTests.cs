using Gossip.Messaging;
using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Performance;

/// <summary>A best-effort message that fits a datagram allocates only what its handler receives.</summary>
[Collection(MeasuredAlone.Name)]
[Real]
public sealed class BestEffortAllocationTests
{
    private const int Type = 300;
    private const int WarmUp = 3000; // beyond the window of a sender, and until the hot methods were compiled again
    private const int Messages = 3000;
    private const int PayloadSize = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };
    private static readonly byte[] Bytes = new byte[PayloadSize];

    private int _handled;

    [Fact]
    public void Best_effort_message_to_one_node_is_sent_without_allocation()
    {
        var host = new QuietHost();
        var target = Target.Node(QuietHost.Peer.Id);
        Send(host.Messages, target, WarmUp);

        var allocated = Allocations.LeastOf(() => Send(host.Messages, target, Messages));

        Report("sent", allocated);
        Assert.InRange(host.Datagrams, (WarmUp + Messages) * PayloadSize / host.MaxDatagramSize, int.MaxValue); // several messages share one
        Assert.Equal(0, allocated);
    }

    [Fact]
    public void Received_message_allocates_only_its_context_and_payload()
    {
        var host = new QuietHost();
        using var handler = host.Messages.Handle(Type, CountAsync);
        var packet = new byte[host.MaxDatagramSize];
        var body = Envelope.EncodeBody(MessageMode.BestEffort, Type, MessagePayload.FromBytes(Bytes), DateTimeOffset.UnixEpoch, null, default).ToArray();
        var sequence = 0UL;
        Receive(WarmUp);

        var onReader = Allocations.LeastOf(() => Receive(Messages));
        var everywhere = Allocations.LeastOfProcess(() => Receive(Messages), onReader + Noise);

        Report("taken by the reader", onReader);
        Report("taken and handled", everywhere);
        Assert.Equal(Messages * HandedOver(host.Types), onReader);
        Assert.InRange(everywhere, 0, (Messages * HandedOver(host.Types)) + Noise);

        void Receive(int count)
        {
            for (var i = 0; i < count; i++)
            {
                host.Receive(packet, ++sequence, body);
                AwaitHandled((int)sequence);
            }
        }
    }

    [Fact]
    public async Task Encrypted_message_allocates_only_its_context_and_payload()
    {
        await using var cluster = new LocalCluster();
        Action<GossipOptions> keyed = options => options.EncryptionKeys.Add(Convert.ToBase64String(new byte[32]));
        var sender = await cluster.AddAsync(keyed);
        var receiver = await cluster.AddAsync(keyed);
        await cluster.FormedAsync();
        await cluster.QuietAsync();
        using var handler = receiver.Messages.Handle(Type, CountAsync);
        var target = Target.Node(receiver.Id);
        var sent = 0;
        SendAndAwait(WarmUp);

        // Every two seconds, a sender asks for a check of the path, which allocates. On a busy machine, each long run would contain one.
        var onSender = Enumerable.Range(0, 100).Sum(_ => Allocations.LeastOf(() => SendAndAwait(Messages / 100)));
        var everywhere = Allocations.LeastOfProcess(() => SendAndAwait(Messages), (Messages * HandedOver(new QuietHost().Types)) + Noise);

        Report("sent", onSender);
        Report("sent, taken and handled", everywhere);
        Assert.Equal(0, onSender);
        Assert.InRange(everywhere, 0, (Messages * HandedOver(new QuietHost().Types)) + Noise);

        void SendAndAwait(int count)
        {
            for (var i = 0; i < count; i++)
            {
                Send(sender.Messages, target, 1);
                sent++;
                AwaitHandled(sent);
            }
        }
    }

    [Fact]
    public async Task Message_for_an_inline_handler_allocates_nothing()
    {
        const int Burst = 30;
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAsync();
        var receiver = await cluster.AddAsync();
        await cluster.FormedAsync();
        await cluster.QuietAsync();
        using var handler = receiver.Messages.HandleInline(Type, (_, _) => Interlocked.Increment(ref _handled));
        var target = Target.Node(receiver.Id);
        var sent = 0;
        SendAndAwait();

        Assert.InRange(Allocations.LeastOfProcess(SendAndAwait, Noise), 0, Noise);

        void SendAndAwait()
        {
            for (var i = 0; i < Messages / Burst; i++)
            {
                Send(sender.Messages, target, Burst);
                AwaitHandled(sent += Burst);
            }
        }
    }

    /// <summary>The bytes that other threads may allocate meanwhile. This is far less than the smallest object for each message.</summary>
    private const long Noise = Messages * 8;

    /// <summary>Waits without allocating, and without sleeping a millisecond for each message.</summary>
    private void AwaitHandled(int count)
    {
        for (var start = Environment.TickCount64; Volatile.Read(ref _handled) != count; Thread.Yield())
        {
            Assert.True(Environment.TickCount64 - start < Patience.TotalMilliseconds, "The message was not handled.");
        }
    }

    private static void Send(GossipMessaging messages, Target target, int count)
    {
        var payload = MessagePayload.FromBytes(Bytes);
        for (var i = 0; i < count; i++)
        {
            var sending = messages.SendAsync(target, Type, payload, BestEffort, CancellationToken.None);
            if (!sending.IsCompletedSuccessfully || !sending.Result.Succeeded)
            {
                Assert.Fail("The message was not sent at once.");
            }
        }
    }

    private ValueTask CountAsync(MessageContext context, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _handled);
        return default;
    }

    /// <summary>The size of what a handler may keep: the context and the bytes of the payload.</summary>
    private static long HandedOver(MessageTypeRegistry types)
    {
        MessageContext? context = null;
        var size = Allocations.LeastOf(() => context = new MessageContext(types)
        {
            Sender = QuietHost.Peer,
            Type = Type,
            Verb = MessageVerb.Message,
            Id = 1,
            Created = default,
            Delivery = Delivery.BestEffort,
            Headers = MessageLimits.EmptyHeaders,
            Payload = MessagePayload.FromBytes(new byte[PayloadSize]),
        });
        GC.KeepAlive(context);
        return size;
    }

    private static void Report(string what, long allocated) =>
        TestContext.Current.TestOutputHelper?.WriteLine($"{what}: {(double)allocated / Messages:N1} bytes per message");
}
