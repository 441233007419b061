using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Transport;

/// <summary>
/// Reports the endpoints to which users' datagrams are sent, each at most once in two seconds, so that the paths in use can be checked. Thread-safe. Between
/// two reports, a datagram takes no lock.
/// </summary>
internal sealed class DatagramTargets(TimeProvider time, Action<NodeEndpoint> report)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The number of reports after which all entries are dropped, so that former members do not stay. That only brings some reports forward.</summary>
    private const int MaxReports = 64 * 1024;

    private readonly ConcurrentDictionary<NodeEndpoint, Instant> _nextReport = new();
    private int _reports;

    public void OnSending(in NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
        if (!PacketHeader.HasKind(packet, PacketKind.Data))
        {
            return;
        }

        var now = time.GetInstant();
        if (_nextReport.TryGetValue(to, out var next) && now < next)
        {
            return;
        }

        if (Interlocked.Increment(ref _reports) % MaxReports == 0)
        {
            _nextReport.Clear();
        }

        _nextReport[to] = now + Interval;
        report(to);
    }
}
