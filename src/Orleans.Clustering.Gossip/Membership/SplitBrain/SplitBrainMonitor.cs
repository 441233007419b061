using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Reports silos on another membership table that gossip finds after the start. It stops no silo: both sides see the same, and one stray silo would end a
/// healthy cluster.
/// </summary>
internal sealed partial class SplitBrainMonitor(SiloNode silo, IServiceProvider services, SafeLogger<SplitWatch> logger) : SiloBackgroundTask(silo.Node, logger)
{
    /// <summary>The time between two looks. Orleans learns of a new silo within it, so an ordinary start causes no read of the table.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private SiloAddress[] _unlisted = [];
    private volatile SiloAddress[] _strangers = [];

    /// <summary>The description of the split, or null if there is none.</summary>
    public string? Finding => _strangers is [_, ..] strangers ? Describe(strangers) : null;

    protected override async Task RunAsync()
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        while (true)
        {
            await Task.Delay(Interval, TimeProvider.System, Stopping).ConfigureAwait(false);
            try
            {
                await LookAsync(membership).ConfigureAwait(false);
            }
            catch (Exception e) when (!Stopping.IsCancellationRequested)
            {
                LogUnread(e);
            }
        }
    }

    private static string Describe(IEnumerable<SiloAddress> strangers) =>
        $"These silos are active, but this silo's membership table does not list them: {string.Join(", ", strangers)}. They form a second cluster (split "
        + "brain), so grains can have duplicate activations. Stop the silos of one cluster, and configure them with the clustering provider of the other.";

    private async Task LookAsync(IClusterMembershipService membership)
    {
        var earlier = _unlisted;
        _unlisted = [.. SplitBrainGuard.ServingSilos(silo.Node.View).Where(IsUnlisted)];
        var lasting = _unlisted.Intersect(earlier).ToArray();
        var reported = _strangers;
        if (lasting.Except(reported).Any())
        {
            await membership.Refresh(default, Stopping).ConfigureAwait(false);
        }

        var strangers = Array.FindAll(lasting, IsUnlisted);
        if (strangers.Except(reported).Any())
        {
            LogSplit(Describe(strangers));
        }

        _strangers = strangers;

        bool IsUnlisted(SiloAddress other) => !membership.CurrentSnapshot.Members.ContainsKey(other);
    }

    [LoggerMessage(EventId = 62, Level = LogLevel.Error, Message = "{Finding}")]
    private partial void LogSplit(string finding);

    [LoggerMessage(EventId = 63, Level = LogLevel.Debug, Message = "Could not read the membership table to check the silos that gossip has found.")]
    private partial void LogUnread(Exception error);
}
