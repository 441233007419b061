using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Parts;

/// <summary>Messages that are larger than a frame.</summary>
[Virtual]
public class PartSenderTests
{
    private const int Type = MessagingCluster.Type;
    private const int Large = 9 << 20;

    private static readonly SendOptions Patient = new() { Timeout = TimeSpan.FromMinutes(5) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(GossipMessaging.MaxMessageSize)] // the last that fits a frame
    [InlineData(GossipMessaging.MaxMessageSize + 1)]
    [InlineData(4 << 20)] // nothing is left for the message itself but one whole part
    [InlineData((4 << 20) + 1)]
    [InlineData(Large + 7)]
    public async Task Reliable_message_of_any_size_arrives_unchanged(int size)
    {
        var cluster = MessagingCluster.Of(3);
        var content = Content(size, size);
        var handled = new ConcurrentDictionary<NodeId, int>();
        foreach (var node in cluster.Nodes)
        {
            node.Messages.Handle(Type, (context, _) =>
            {
                Assert.True(context.ReadBytes().Span.SequenceEqual(content));
                Assert.Equal("v", context.Headers["k"]);
                handled.AddOrUpdate(node.Id, 1, static (_, count) => count + 1);
                return default;
            });
        }

        var options = Patient with { Headers = new Dictionary<string, string> { ["k"] = "v" } };
        var result = await cluster.Run(cluster.Nodes[0].Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(content), options, Token).AsTask());

        Assert.True(result.Succeeded, string.Join(", ", result.Targets));
        Assert.Equal(cluster.Nodes.Skip(1).ToDictionary(node => node.Id, _ => 1), handled);
        Assert.All(cluster.Nodes, node => Assert.Equal(0, node.Messages.Service.PartBytes));
    }

    [Theory]
    [InlineData(700)]
    [InlineData(6300)]
    public async Task Large_message_without_an_answer_ends_at_its_timeout(int milliseconds)
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var timeout = TimeSpan.FromMilliseconds(milliseconds);
        cluster.Network.Cut = (_, _, _) => true;

        var result = await cluster.Run(
            a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromBytes(new byte[Large]), new SendOptions { Timeout = timeout }, Token).AsTask());

        Assert.Equal(SendOutcome.TimedOut, Assert.Single(result.Targets).Outcome);
        Assert.InRange(cluster.Clock.GetElapsedTime(0), timeout, timeout + TimeSpan.FromMilliseconds(5));
    }

    [Fact]
    public async Task Large_request_and_reply_arrive_unchanged()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var (question, answer) = (Content(1, Large), Content(2, Large + 1));
        b.Messages.HandleRequest(Type, (context, _) =>
        {
            Assert.True(context.ReadBytes().Span.SequenceEqual(question));
            return new(MessagePayload.FromBytes(answer));
        });

        var reply = await cluster.Run(a.Messages.RequestAsync(
            b.Id, Type, MessagePayload.FromBytes(question), new RequestOptions { Timeout = TimeSpan.FromMinutes(5) }, Token));

        Assert.True(reply.ReadBytes().Span.SequenceEqual(answer));
        Assert.Equal((0, 0), (a.Messages.Service.PartBytes, b.Messages.Service.PartBytes));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Large_message_arrives_unchanged_on_a_faulty_network(int seed)
    {
        var cluster = MessagingCluster.Of(2, seed);
        cluster.Network.Faults = new Faults { Drop = 0.2, Duplicate = 0.2, Reorder = 0.3, Fail = 0.1, Full = 0.1 };
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var content = Content(seed, Large);
        var handled = 0;
        b.Messages.Handle(Type, (context, _) =>
        {
            Assert.True(context.ReadBytes().Span.SequenceEqual(content));
            Interlocked.Increment(ref handled);
            return default;
        });

        var result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(content), Patient, Token).AsTask());

        Assert.True(result.Succeeded, $"seed {seed}: {string.Join(", ", result.Targets)}");
        Assert.Equal(1, handled);
        Assert.True(cluster.Network is { Dropped: > 0, Duplicated: > 0 }, "The faults did not happen.");
    }

    [Theory]
    [InlineData(Large, long.MaxValue, "MessagingOptions.MaxMessageBytes")]
    [InlineData(MessageLimits.MaxMessageBytesLimit, Large, "MessagingOptions.HandlerBytes")]
    public async Task Message_beyond_a_size_limit_throws_before_any_frame_is_sent(int maxMessage, long handlerBytes, string option)
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([], new MessagingOptions { MaxMessageBytes = maxMessage, HandlerBytes = handlerBytes });
        var b = cluster.Add([]);
        var tooLarge = MessagePayload.FromBytes(new byte[Large + 1]);
        using var handler = b.Messages.Handle(Type, (_, _) => throw new InvalidOperationException("too large, and handled"));

        var error = await Assert.ThrowsAsync<MessageTooLargeException>(() => a.Messages.SendAsync(Target.All, Type, tooLarge, Patient, Token).AsTask());
        Assert.Contains(option, error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<MessageTooLargeException>(() => a.Messages.RequestAsync(b.Id, Type, tooLarge, cancellationToken: Token));
        var bestEffort = await Assert.ThrowsAsync<MessageTooLargeException>(() =>
            a.Messages
                .SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[Large]), new SendOptions { Delivery = Delivery.BestEffort }, Token)
                .AsTask());
        Assert.Contains("reliably", bestEffort.Message, StringComparison.Ordinal);
        Assert.Equal(0, cluster.Network.Frames);
    }

    [Theory]
    [InlineData(GossipMessaging.MaxMessageSize, long.MaxValue, "MessagingOptions.MaxMessageBytes")]
    [InlineData(MessageLimits.MaxMessageBytesLimit, GossipMessaging.MaxMessageSize, "MessagingOptions.HandlerBytes")]
    public async Task Target_with_a_lower_limit_refuses_and_names_the_option(int maxMessage, long handlerBytes, string option)
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { MaxMessageBytes = maxMessage, HandlerBytes = handlerBytes });
        using var handler = b.Messages.Handle(Type, (_, _) => throw new InvalidOperationException("too large, and handled"));

        var result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[Large]), Patient, Token).AsTask());

        var target = Assert.Single(result.Targets);
        Assert.Equal(SendOutcome.Refused, target.Outcome);
        Assert.Contains(option, target.Error, StringComparison.Ordinal);
        Assert.True(b.Messages.Service.PartBytes <= GossipMessaging.MaxMessageSize);
        cluster.Clock.Advance(2 * PartStore.RetentionTime);
        Assert.Equal(0, b.Messages.Service.PartBytes);
    }

    [Fact]
    public async Task Parts_of_a_message_without_a_handler_are_not_kept()
    {
        var cluster = MessagingCluster.Of(2);
        var result = await cluster.Run(
            cluster.Nodes[0].Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(new byte[Large]), Patient, Token).AsTask());

        Assert.Equal(SendOutcome.NoHandler, Assert.Single(result.Targets).Outcome);
        Assert.Equal(0, cluster.Nodes[1].Messages.Service.PartBytes);
    }

    [Theory]
    [InlineData(3, SendOutcome.Handled)]
    [InlineData(int.MaxValue, SendOutcome.Unreachable)]
    public async Task Unreachable_part_is_sent_again_until_the_timeout(int failures, SendOutcome expected)
    {
        var clock = new TestClock();
        var asked = 0;
        var sender = new PartSender(
            (_, _, _, _, _) =>
                Task.FromResult((GoldenPackets.A, new Answer(Interlocked.Increment(ref asked) <= failures ? SendOutcome.Unreachable : SendOutcome.Handled))),
            clock);
        var payload = MessagePayload.FromBytes(new byte[Large]);
        var sending = sender.SendAsync(GoldenPackets.A, sender.CreatePartList(payload), payload.Encoded, new() { Timeout = TimeSpan.FromMinutes(1) }, Token);
        while (!sending.IsCompleted)
        {
            clock.AdvanceToNext();
            await VirtualRun.Current!.Clock.WhenQuietAsync();
        }

        Assert.Equal(expected, (await sending)?.Outcome ?? SendOutcome.Handled);
    }

    [Fact]
    public async Task Large_message_without_room_for_its_parts_names_the_option()
    {
        var clock = new TestClock();
        var sender = new PartSender((_, _, _, _, _) => Task.FromResult((GoldenPackets.A, Answer.Refused(Refusal.Overloaded))), clock);
        var payload = MessagePayload.FromBytes(new byte[Large]);
        var sending = sender.SendAsync(GoldenPackets.A, sender.CreatePartList(payload), payload.Encoded, new() { Timeout = TimeSpan.FromSeconds(10) }, Token);
        while (!sending.IsCompleted)
        {
            clock.AdvanceToNext();
            await VirtualRun.Current!.Clock.WhenQuietAsync();
        }

        var answer = await sending;
        Assert.Equal(SendOutcome.TimedOut, answer?.Outcome);
        Assert.Contains("MessagingOptions.HandlerBytes", answer?.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Part_store_refuses_beyond_its_capacity_and_expires_old_parts()
    {
        var clock = new TestClock();
        var store = new PartStore(new SizeLimit(3 * PartFormat.PartSize, nameof(MessagingOptions.HandlerBytes)), capacity: 5L * PartFormat.PartSize, clock);
        for (var i = 0; i < 3; i++)
        {
            store.OnPart(Part(id: (ulong)i, index: i));
            store.OnPart(Part(id: (ulong)i, index: i)); // the same part again
        }

        Assert.Equal(3L * PartFormat.PartSize, store.Bytes);
        Assert.Equal(Answer.Refused(Refusal.Overloaded), Assert.Throws<AnswerException>(() => store.OnPart(Part(id: 9, index: 0))).Answer);
        Assert.Contains(
            "MessagingOptions.HandlerBytes allows 3145728 bytes",
            Assert.Throws<AnswerException>(() => store.OnPart(Part(id: 0, index: 9))).Answer.Error,
            StringComparison.Ordinal);
        Assert.False(store.TryReassemble(GoldenPackets.A, new PartList(2, 1), [], out _)); // its part is not the first
        Assert.False(store.TryReassemble(GoldenPackets.B, new PartList(0, 1), [], out _)); // another's

        Assert.True(store.TryReassemble(GoldenPackets.A, new PartList(0, 1), [7], out var payload));
        Assert.Equal(PartFormat.PartSize + 1, payload.Length);
        Assert.Equal(2L * PartFormat.PartSize, store.Bytes);

        clock.Advance(2 * PartStore.RetentionTime);
        Assert.Equal(0, store.Bytes);
    }

    [Fact]
    public void Large_messages_that_exceed_the_part_store_together_all_arrive()
    {
        // Each sender sends again what was refused; all begin at once, and together they have twice as many parts as there is room for.
        const int Senders = 4;
        const int Parts = 8;
        var store =
            new PartStore(new SizeLimit(Large, nameof(MessagingOptions.MaxMessageBytes)), capacity: Senders * Parts / 2 * PartFormat.PartSize, new TestClock());
        var missing = Enumerable.Range(0, Senders).ToDictionary(static sender => (ulong)sender + 1, static _ => new Queue<int>(Enumerable.Range(0, Parts)));
        for (var rounds = 0; missing.Count > 0; rounds++)
        {
            Assert.True(rounds < Senders * Parts, $"{missing.Count} messages wait for each other, with {store.Bytes} bytes.");
            foreach (var (id, parts) in missing.ToArray())
            {
                if (parts.Count == 0)
                {
                    Assert.True(store.TryReassemble(GoldenPackets.A, new PartList(id, Parts), [], out _));
                    missing.Remove(id);
                }
                else if (TryPut(store, id, parts.Peek()))
                {
                    parts.Dequeue();
                }
            }
        }

        Assert.Equal(0, store.Bytes);
    }

    private static bool TryPut(PartStore store, ulong id, int index)
    {
        try
        {
            store.OnPart(Part(id, index));
            return true;
        }
        catch (AnswerException e)
        {
            Assert.Equal(Answer.Refused(Refusal.Overloaded), e.Answer);
            return false;
        }
    }

    private static MessageContext Part(ulong id, int index) => new(new MessageTypeRegistry())
    {
        Sender = GoldenPackets.A,
        Type = PartFormat.Type,
        Verb = MessageVerb.Request,
        Id = 1,
        Created = default,
        Delivery = Delivery.Reliable,
        Headers = MessageLimits.EmptyHeaders,
        Payload = PartFormat.Write(id, index, new byte[PartFormat.PartSize]),
    };

    private static byte[] Content(int seed, int size)
    {
        var content = new byte[size];
        new Random(seed).NextBytes(content);
        return content;
    }
}
