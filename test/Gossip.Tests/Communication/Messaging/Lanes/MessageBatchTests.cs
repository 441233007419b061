using System.Collections.Concurrent;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>The messages of one frame, which reach the queue of handlers together.</summary>
[Virtual]
public sealed class MessageBatchTests
{
    private const int Type = MessagingCluster.Type;

    private readonly MessagingCluster _cluster = new() { HoldsTime = true };

    [Fact]
    public async Task Each_message_without_room_is_refused_and_those_behind_it_are_handled()
    {
        var (a, b) = (_cluster.Add([]), _cluster.Add([], new MessagingOptions { HandlerQueue = 7 }));
        var (release, handled) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new ConcurrentQueue<int>());
        b.Messages.Handle(Type + 1, static (_, _) => default);
        b.Messages.Handle(Type, HoldAsync, new HandlerOptions { Ordering = MessageOrdering.BySender });
        a.Gathers = true;

        var many = Task.WhenAll(Enumerable.Range(0, 30).Select(size => SendAsync(a, b, Type, size)));
        Assert.True((await _cluster.Run(SendAsync(a, b, Type + 1, size: 0)).InTime()).Succeeded);
        release.SetResult();

        const int Accepted = 8; // one runs, and the queue has the others
        var outcomes = (await _cluster.Run(many).InTime()).Select(static result => result.Targets[0].Outcome);
        Assert.Equal(Enumerable.Range(0, 30).Select(static i => i < Accepted ? SendOutcome.Handled : SendOutcome.Refused), outcomes);
        Assert.Equal(Enumerable.Range(0, Accepted), handled);
        Assert.Equal(Accepted + 1, b.Messages.Service.Counters.Received.Value);

        ValueTask HoldAsync(MessageContext context, CancellationToken token)
        {
            handled.Enqueue(context.Size);
            return new(release.Task);
        }
    }

    [Fact]
    public async Task Inline_call_does_not_overtake_a_compressed_message_of_its_frame()
    {
        var (a, b) = (_cluster.Add([], new MessagingOptions { Compressors = { BrotliCompressor.Default }, CompressAbove = 100 }), _cluster.Add([]));
        ConcurrentQueue<int> handled = [];
        b.Messages.HandleInline(Type, (bytes, _) => handled.Enqueue(bytes.Length));
        a.Gathers = true;
        int[] sizes = [1, 2, 5000, 3, 6000, 4];

        await _cluster.Run(Task.WhenAll(sizes.Select(size => SendAsync(a, b, Type, size)))).InTime();

        Assert.Equal(sizes, handled);
    }

    private static Task<SendResult> SendAsync(TestNode from, TestNode to, int type, int size) =>
        from.Messages.SendAsync(Target.Node(to.Id), type, MessagePayload.FromBytes(new byte[size]), null, TestContext.Current.CancellationToken).AsTask();
}
