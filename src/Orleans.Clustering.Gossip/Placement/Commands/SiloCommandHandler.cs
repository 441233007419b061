using System.Text.Json;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Takes the commands for this silo. Those of other nodes need <see cref="GossipOptions.AllowLeaveRequests"/> if they concern the cordon.</summary>
internal sealed partial class SiloCommandHandler(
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
    private static readonly SiloCommandReply Done = new();
    private static readonly SiloCommandReply NotUnderstood = new("does not support this command. Use the same library version on both nodes.");

    public void Participate(ISiloLifecycle lifecycle) =>
        node.Messages.HandleRequest(SiloCommandClient.MessageType, OnRequestAsync, new() { MaxConcurrency = OrdersAtOnce }); // for as long as the node runs

    /// <summary>Carries out a command that is allowed.</summary>
    public async Task<SiloCommandReply> ExecuteAsync(SiloCommand command, CancellationToken cancellationToken)
    {
        switch (command.Kind, command.Job)
        {
            case (SiloCommandKind.Cordon, JobKind.None):
                await drain.CordonAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (SiloCommandKind.Uncordon, JobKind.None):
                await drain.UncordonAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (SiloCommandKind.Start, JobKind.Drain):
                var started = await drain.StartAsync(cancellationToken).ConfigureAwait(false);
                return await FollowAsync(started, cancellationToken).ConfigureAwait(false);
            case (SiloCommandKind.Follow, JobKind.Drain):
                return await FollowAsync(drain.Job, cancellationToken).ConfigureAwait(false);
            case (SiloCommandKind.Cancel, JobKind.Drain):
                await drain.CancelAsync(cancellationToken).ConfigureAwait(false);
                return Done;
            case (SiloCommandKind.Start, JobKind.MisplacedGrains):
                return await FollowAsync(misplaced.StartOrJoin(), cancellationToken).ConfigureAwait(false);
            case (SiloCommandKind.Follow, JobKind.MisplacedGrains):
                return await FollowAsync(misplaced.Job, cancellationToken).ConfigureAwait(false);
            case (SiloCommandKind.Cancel, JobKind.MisplacedGrains):
                await (misplaced.Job?.CancelAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                return Done;
            default:
                return NotUnderstood;
        }
    }

    private static async Task<SiloCommandReply> FollowAsync(MoveJob? job, CancellationToken cancellationToken)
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
            return new SiloCommandReply(
                $"stopped the migration (grains moved: {job.Progress.Moved}), because it is shutting down or another command cancelled it.");
        }

        return ToReply(result);
    }

    private static SiloCommandReply ToReply(MigrationReport report)
    {
        var stayed = report.Stayed.Select(static each => new GrainRow(each.GrainClass, each.Count, each.Example, $"{each.Reason}", each.Explanation));
        var deactivated = report.Deactivated.Select(static each => new GrainRow(each.GrainClass, each.Count, each.Example, $"{each.Cause}", each.Explanation));
        return new SiloCommandReply(Moved: report.Moved, Waiting: report.Waiting, Stayed: [.. stayed], Deactivated: [.. deactivated]);
    }

    private static SiloCommand? Read(MessagePayload payload)
    {
        try
        {
            return payload.Size <= MaxOrderBytes ? JsonSerializer.Deserialize(payload.Encoded.Span, SiloCommandJson.Default.SiloCommand) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async ValueTask<MessagePayload> OnRequestAsync(MessageContext context, CancellationToken cancellationToken)
    {
        var reply = Read(context.Payload) is { } command ? await AnswerAsync(command, context.Sender, cancellationToken).ConfigureAwait(false) : NotUnderstood;
        return MessagePayload.FromBytes(JsonSerializer.SerializeToUtf8Bytes(reply, SiloCommandJson.Default.SiloCommandReply));
    }

    private async Task<SiloCommandReply> AnswerAsync(SiloCommand command, NodeInstance sender, CancellationToken cancellationToken)
    {
        if (command.Silo != SiloMetadata.AddressOf(node.View.Local))
        {
            return new SiloCommandReply("has restarted, which cancels its cordon and its drain.");
        }

        if (command.Kind is SiloCommandKind.SeeCordon or SiloCommandKind.SeeNoCordon)
        {
            return await SeeAsync(sender.Id, command, cancellationToken).ConfigureAwait(false);
        }

        if (command.Kind == SiloCommandKind.SeeStop)
        {
            return await SeeStopAsync(sender.Id, cancellationToken).ConfigureAwait(false);
        }

        if (command.Kind == SiloCommandKind.Forget)
        {
            return Forget(sender.Id, command.Grains ?? []);
        }

        // Misplaced grains only go where the application itself wants them.
        if (command.Job != JobKind.MisplacedGrains && !options.Value.AllowLeaveRequests)
        {
            return new SiloCommandReply("does not allow other nodes to cordon or drain it. Set its GossipOptions.AllowLeaveRequests.");
        }

        if (command.Kind != SiloCommandKind.Follow)
        {
            var text = command.Job == JobKind.None ? $"{command.Kind}" : $"{command.Kind} {command.Job}";
            LogOrder(sender, text);
        }

        return await ExecuteAsync(command, cancellationToken).ConfigureAwait(false);
    }

    private async Task<SiloCommandReply> SeeAsync(NodeId other, SiloCommand command, CancellationToken cancellationToken)
    {
        var isCordoned = command.Kind == SiloCommandKind.SeeCordon;
        if (!await propagation.WaitAsync(other, isCordoned, cancellationToken).ConfigureAwait(false))
        {
            return new SiloCommandReply("has not received the change by gossip.");
        }

        if (isCordoned && !command.KeepsAddresses && FindSilo(other) is { } silo)
        {
            caches.Forget(silo);
        }

        return Done;
    }

    private async Task<SiloCommandReply> SeeStopAsync(NodeId other, CancellationToken cancellationToken)
    {
        if (FindSilo(other) is not { } silo)
        {
            return NotUnderstood;
        }

        await stopping.OnStopAsync(silo).WaitAsync(cancellationToken).ConfigureAwait(false);
        return Done;
    }

    private SiloCommandReply Forget(NodeId other, GrainKey[] grains)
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
