using Orleans.Concurrency;
using Orleans.Placement;

namespace Gossip.SiloProgram.Twins;

[GenerateSerializer]
public sealed record QuickJob;

[GenerateSerializer]
public sealed record HangingJob(int Round);

/// <summary>Does in the control what <see cref="JobHandler"/> does in our cluster. Each silo has one.</summary>
public interface IJobGrain : IGrainWithStringKey
{
    Task RunQuickAsync(QuickJob job);

    Task RunHangingAsync(HangingJob job);
}

[Reentrant, RandomPlacement] // that placement follows the caller's hint
internal sealed class JobGrain(JobWorker worker) : Grain, IJobGrain
{
    public Task RunQuickAsync(QuickJob job) => JobWorker.WorkAsync();

    public Task RunHangingAsync(HangingJob job) => worker.HangAsync(job.Round);
}

internal sealed class JobHandler(JobWorker worker) : IMessageHandler<QuickJob>, IMessageHandler<HangingJob>
{
    public ValueTask HandleAsync(QuickJob message, MessageContext context, CancellationToken cancellationToken) => new(JobWorker.WorkAsync());

    public ValueTask HandleAsync(HangingJob message, MessageContext context, CancellationToken cancellationToken) => new(worker.HangAsync(message.Round));
}
