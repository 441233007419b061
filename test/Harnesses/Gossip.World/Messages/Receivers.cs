using Gossip.Simulation.Messages;

namespace Gossip.World;

/// <summary>The handlers of a node. Some are slow, some throw, and all report their messages to <see cref="Deliveries"/>.</summary>
internal sealed class Receivers(NodeWorld world, Deliveries deliveries, Uploads uploads)
{
    public const int Plain = 200;
    public const int Ordered = 201;
    public const int Question = 202;
    public const int Unhandled = 203;
    public const string News = "news.today";
    public const string Jobs = "jobs.today";
    public const string Workers = "workers";

    /// <summary>The part for a subscription without a queue group.</summary>
    public const string Reader = "";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public void AddTo(GossipNode node)
    {
        node.Messages.Handle(Plain, (context, token) => HandleAsync(node, context, null, token));
        node.Messages.Handle(
            Ordered,
            (context, token) =>
            {
                world.Counts.Count(Happening.InOrder);
                deliveries.OnInOrder(SimulatedMessage.Read(context).Number, context.Sender, node.Instance);
                return HandleAsync(node, context, null, token);
            },
            new HandlerOptions { Ordering = MessageOrdering.BySender });
        node.Messages.HandleRequest(Question, async (context, token) =>
        {
            await HandleAsync(node, context, null, token).ConfigureAwait(false);
            return context.Payload;
        });
        node.Streams.Handle(Uploads.Type, uploads.ReceiveAsync);
    }

    /// <summary>Subscribes, and repeats that until it succeeds.</summary>
    public async Task SubscribeAsync(GossipNode node)
    {
        await SubscribeAsync(node, "news.*", Reader, null).ConfigureAwait(false);
        await SubscribeAsync(node, "jobs.>", Workers, Workers).ConfigureAwait(false);
    }

    private async Task SubscribeAsync(GossipNode node, string pattern, string part, string? group)
    {
        while (node.State == GossipNodeState.Running)
        {
            try
            {
                await node.Topics
                    .SubscribeAsync(pattern, (context, token) => HandleAsync(node, context, part, token), new SubscribeOptions { QueueGroup = group })
                    .ConfigureAwait(false);
                return;
            }
            catch (GossipException)
            {
                await Task.Delay(Pause, world.Time).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask HandleAsync(GossipNode node, MessageContext context, string? part, CancellationToken token)
    {
        var (message, instance) = (SimulatedMessage.Read(context), node.Instance);
        deliveries.OnBegun(message.Number, instance, part);
        if (part == Workers)
        {
            deliveries.OnBegun(message.Number, default, part); // once in the whole cluster
        }

        var isDone = false;
        try
        {
            if (message.Work > TimeSpan.Zero)
            {
                await Task.Delay(message.Work, world.Time, token).ConfigureAwait(false);
            }

            isDone = !message.Fails;
            if (message.Fails)
            {
                throw new InvalidOperationException("It fails, as it was asked to.");
            }
        }
        finally
        {
            deliveries.OnEnded(message.Number, instance, thrown: !isDone, part);
        }
    }
}
