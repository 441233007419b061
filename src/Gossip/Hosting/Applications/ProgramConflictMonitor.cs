using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting;

/// <summary>Stops the host of the younger of two unnamed programs that have started without finding each other, and meet later.</summary>
internal sealed class ProgramConflictMonitor(GossipNode node) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (node.Options.DefaultNameGuard is not { } program)
        {
            return;
        }

        await foreach (var view in node.Context.Views.ReadAsync(stoppingToken).ConfigureAwait(false))
        {
            // The start has its own check.
            if (node.State == GossipNodeState.Running)
            {
                program.ThrowIfOtherProgram(view.Present.Where(member => member.Instance.Generation <= node.Instance.Generation));
            }
        }
    }
}
