using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Gossip.Silos;

/// <summary>Logs each <see cref="SilentSilo"/> once for each silence. Thread-safe.</summary>
internal sealed partial class SilentSiloLogger(INodeContext node, SiloDirectory directory)
{
    /// <summary>
    /// Orleans declares a crashed silo dead within this time of gossip's verdict, and clients learn of that. Then there is nothing to explain.
    /// </summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, ITimer> _timers = [];

    public void OnRoutingChanged()
    {
        lock (_gate)
        {
            var silent = directory.Routing.SilentSilos.Select(static silo => silo.Instance).ToList();
            foreach (var ended in _timers.Keys.Except(silent).ToList())
            {
                _timers.Remove(ended, out var timer);
                timer!.Dispose();
            }

            foreach (var silo in silent.Except(_timers.Keys).ToList())
            {
                _timers[silo] = node.TimeProvider.CreateTimer(_ => Write(silo), state: null, Delay, Timeout.InfiniteTimeSpan);
            }
        }
    }

    [LoggerMessage(432, LogLevel.Warning, "{Silence}")]
    private static partial void LogSilent(ILogger logger, SilentSilo silence);

    private void Write(NodeInstance silo)
    {
        if (!node.Stopped.IsCancellationRequested && directory.FindSilent(silo) is { } silence)
        {
            LogSilent(node.Logger, silence);
        }
    }
}
