using System.Diagnostics;
using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Announces in the node's metadata that a debugger is attached, so that other silos do not report this one while it stands at a breakpoint. They must know
/// beforehand, because a paused process sends nothing.
/// </summary>
internal sealed partial class DebuggerWatch(SiloNode silo, SafeLogger<DebuggerWatch> logger) : SiloBackgroundTask(silo.Node, logger)
{
    private const string Key = "orleans.debugger";

    /// <summary>The time between two checks. .NET has no event for a debugger that attaches.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    public static bool IsDebugged(global::Gossip.ClusterMember member) => member.Metadata.ContainsKey(Key);

    /// <summary>Starts right after the node, because a breakpoint can be in a startup task.</summary>
    public override void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(DebuggerWatch), silo.RunningStage, this);

    internal async Task AnnounceAsync(bool isAttached)
    {
        try
        {
            await (isAttached ? silo.Node.SetMetadataAsync(Key, true, Stopping) : silo.Node.DeleteMetadataAsync(Key, Stopping)).ConfigureAwait(false);
        }
        catch (MetadataLimitException e)
        {
            LogNotAnnounced(e);
        }
    }

    protected override async Task RunAsync()
    {
        var isAttached = false;
        using var timer = new PeriodicTimer(Period, TimeProvider.System);
        do
        {
            if (Debugger.IsAttached != isAttached)
            {
                isAttached = !isAttached;
                await AnnounceAsync(isAttached).ConfigureAwait(false);
            }
        }
        while (await timer.WaitForNextTickAsync(Stopping).ConfigureAwait(false));
    }

    [LoggerMessage(EventId = 15, Level = LogLevel.Warning,
        Message = "This silo's metadata is full, so it cannot announce its debugger. Other silos may declare it dead at a breakpoint. "
            + "Remove a tag or a metadata key.")]
    private partial void LogNotAnnounced(Exception error);
}
