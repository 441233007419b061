using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Makes Orleans read its table, with any provider, when another silo says that this one was declared dead. If so, Orleans stops the silo.</summary>
internal sealed partial class DeathNoticeListener(SiloNode silo, IServiceProvider services, SafeLogger<DeathNoticeWatch> logger)
    : SiloBackgroundTask(silo.Node, logger)
{
    /// <summary>The shortest time between two reads, because all other silos repeat their notices.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    protected override async Task RunAsync()
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        while (membership.CurrentSnapshot.GetSiloStatus(silo.Silo!) != SiloStatus.Dead)
        {
            await silo.Node.Messages.HostLink.WaitForDeathNoticeAsync(Stopping).ConfigureAwait(false);
            try
            {
                await membership.Refresh(default, Stopping).ConfigureAwait(false);
            }
            catch (Exception e) when (!Stopping.IsCancellationRequested)
            {
                LogUnread(e.Message);
            }

            await Task.Delay(Pause, TimeProvider.System, Stopping).ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 50, Level = LogLevel.Warning,
        Message = "Other silos report that this silo was declared dead, but it cannot read the membership table. "
            + "Its grains may have duplicate activations. Restart it, or restore its access to the table. {Reason}")]
    private partial void LogUnread(string reason);
}
