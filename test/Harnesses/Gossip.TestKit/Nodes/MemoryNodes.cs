using Gossip.Tests;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing; // beside the cluster that it starts

/// <summary>Starts a <see cref="GossipTestCluster"/> on the clock of a <see cref="VirtualRun"/>, so that it need not guess when its nodes are idle.</summary>
internal static class MemoryNodes
{
    public static Task<GossipTestCluster> StartAsync(params string[] names) => StartAsync(names, null);

    public static Task<GossipTestCluster> StartAsync(
        IEnumerable<string> names, Action<GossipOptions>? configure, ILoggerFactory? loggerFactory = null, CancellationToken cancellationToken = default)
    {
        if (VirtualRun.Current is not { } run)
        {
            return GossipTestCluster.StartAsync(names, configure, loggerFactory, cancellationToken);
        }

        var name = run.NewName();
        Action<GossipOptions> simulate = options => (options.ClusterName, options.Machine) = (name, run.NewMachine());
        return GossipTestCluster.StartAsync(names, simulate + configure, loggerFactory, new Time(run.Clock), cancellationToken);
    }

    private sealed class Time(LoneClock clock) : IClusterTime
    {
        public TimeProvider Clock => clock;

        public Task<bool> RunAsync(TimeSpan maxDuration, Func<bool> until, CancellationToken cancellationToken) =>
            clock.UntilAsync(until, maxDuration, cancellationToken);

        public ValueTask DisposeAsync() => default;
    }
}
