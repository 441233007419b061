using System.Text.Json;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Takes the orders for this silo. Those of other nodes need <see cref="GossipOptions.AllowLeaveRequests"/> if they concern the cordon.</summary>
internal sealed partial class SiloOrderDesk(
    GossipNode node,
    SiloDrain drain,
    MisplacedGrains misplaced,
    CordonPropagation propagation,
    AddressCaches caches,
    StoppingSilos stopping,
    IOptions<GossipClusteringOptions> options,
    SafeLogger<SiloOrderDesk> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    public const int MaxOrderBytes = 64 * 1024;

    /// <summary>Orders wait for each other when many silos are cordoned at once.</summary>
    private const int OrdersAtOnce = 64;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(200);
    private static readonly OrderReply Done = new();
    private static readonly OrderReply NotUnderstood = new("does not support this command. Use the same library version on both nodes.");

    public void Participate(ISiloLifecycle lifecycle) =>
        node.Messages.HandleRequest(SiloOrders.MessageType, OnRequestAsync, new() { MaxConcurrency = OrdersAtOnce }); // for as long as the node runs

    /// <summary>Carries out an order that is allowed.</summary>
    public async Task<OrderReply> CarryOutAsync(SiloOrder order, CancellationToken cancellationToken)
    {
        switch (order.Kind, order.Job)
        {
            case (OrderKind.Cordon, JobKind.None):
                await drain.CordonAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (OrderKind.Uncordon, JobKind.None):
                await drain.UncordonAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (OrderKind.Start, JobKind.Drain):
                var started = await drain.StartAsync(cancellationToken).ConfigureAwait(false);
                return await FollowAsync(started, cancellationToken).ConfigureAwait(false);
            case (OrderKind.Follow, JobKind.Drain):
                return await FollowAsync(drain.Job, cancellationToken).ConfigureAwait(false);
            case (OrderKind.Cancel, JobKind.Drain):
                await drain.CancelAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (OrderKind.Start, JobKind.MisplacedGrains):
                return await FollowAsync(misplaced.StartOrJoin(), cancellationToken).ConfigureAwait(false);
            case (OrderKind.Follow, JobKind.MisplacedGrains):
                return await FollowAsync(misplaced.Job, cancellationToken).ConfigureAwait(false);
            case (OrderKind.Cancel, JobKind.MisplacedGrains):
                await (misplaced.Job?.CancelAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                return Done;
            default:
                return NotUnderstood;
        }
    }

    private static async Task<OrderReply> FollowAsync(MoveJob? job, CancellationToken cancellationToken)
    {
        if (job is null)
        {
            return NotUnderstood;
        }

        await ((Task)job.Result).WaitAsync(ProgressInterval, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (job.IsRunning)
        {
            return ToReply(job.Progress) with { IsRunning = true };
        }

        if (await job.Result.ConfigureAwait(false) is not { } result)
        {
            return new OrderReply($"stopped the migration (grains moved: {job.Progress.Moved}), because it is shutting down or another command cancelled it.");
        }

        return ToReply(result);
    }

    private static OrderReply ToReply(MigrationReport report)
    {
        var stayed = report.Stayed.Select(static each => new GrainRow(each.GrainClass, each.Count, each.Example, $"{each.Reason}", each.Explanation));
        var deactivated = report.Deactivated.Select(static each => new GrainRow(each.GrainClass, each.Count, each.Example, $"{each.Cause}", each.Explanation));
        return new OrderReply(Moved: report.Moved, Waiting: report.Waiting, Stayed: [.. stayed], Deactivated: [.. deactivated]);
    }

    private static SiloOrder? Read(MessagePayload payload)
    {
        try
        {
            return payload.Size <= MaxOrderBytes ? JsonSerializer.Deserialize(payload.Encoded.Span, OrderJson.Default.SiloOrder) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async ValueTask<MessagePayload> OnRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        var reply = Read(context.Payload) is { } order ? await AnswerAsync(order, context.Sender, cancellationToken).ConfigureAwait(false) : NotUnderstood;
        return MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(reply, OrderJson.Default.OrderReply));
    }

    private async Task<OrderReply> AnswerAsync(SiloOrder order, NodeInstance sender, CancellationToken cancellationToken)
    {
        if (order.Silo != SiloMetadata.AddressOf(node.View.Local))
        {
            return new OrderReply("has restarted, which cancels its cordon and its drain.");
        }

        if (order.Kind is OrderKind.SeeCordon or OrderKind.SeeNoCordon)
        {
            return await SeeAsync(sender.Id, order, cancellationToken).ConfigureAwait(false);
        }

        if (order.Kind == OrderKind.SeeStop)
        {
            return await SeeStopAsync(sender.Id, cancellationToken).ConfigureAwait(false);
        }

        if (order.Kind == OrderKind.Forget)
        {
            return Forget(sender.Id, order.Grains ?? []);
        }

        // Misplaced grains only go where the application itself wants them.
        if (order.Job != JobKind.MisplacedGrains && !options.Value.AllowLeaveRequests)
        {
            return new OrderReply("does not allow other nodes to cordon or drain it. Set its GossipOptions.AllowLeaveRequests.");
        }

        if (order.Kind != OrderKind.Follow)
        {
            var text = order.Job == JobKind.None ? $"{order.Kind}" : $"{order.Kind} {order.Job}";
            LogOrder(sender, text);
        }

        return await CarryOutAsync(order, cancellationToken).ConfigureAwait(false);
    }

    private async Task<OrderReply> SeeAsync(NodeId other, SiloOrder order, CancellationToken cancellationToken)
    {
        var isCordoned = order.Kind == OrderKind.SeeCordon;
        if (!await propagation.WaitAsync(other, isCordoned, cancellationToken).ConfigureAwait(false))
        {
            return new OrderReply("has not received the change by gossip.");
        }

        if (isCordoned && !order.KeepsAddresses && FindSilo(other) is { } silo)
        {
            caches.Forget(silo);
        }

        return Done;
    }

    private async Task<OrderReply> SeeStopAsync(NodeId other, CancellationToken cancellationToken)
    {
        if (FindSilo(other) is not { } silo)
        {
            return NotUnderstood;
        }

        await stopping.OnStopAsync(silo).WaitAsync(cancellationToken).ConfigureAwait(false);
        return Done;
    }

    private OrderReply Forget(NodeId other, GrainKey[] grains)
    {
        if (FindSilo(other) is not { } silo || !Array.TrueForAll(grains, static grain => grain is { Type: not null, Key: not null }))
        {
            return NotUnderstood;
        }

        foreach (var grain in grains)
        {
            caches.Forget(silo, GrainId.Create(new GrainType(grain.Type), new IdSpan(grain.Key)));
        }

        return Done;
    }

    private SiloAddress? FindSilo(NodeId other) => node.View.Find(other) is { } member ? SiloAddressMetadata.SiloOf(member) : null;

    [LoggerMessage(90, LogLevel.Information, "Received a command from node {Sender}: {Order}.")]
    private partial void LogOrder(NodeInstance sender, string order);
}
