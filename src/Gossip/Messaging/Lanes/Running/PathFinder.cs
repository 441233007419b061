using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>
/// Exchanges the <see cref="PathProbe"/> packets that move a stalled lane to a relay, and back. No frame moves before a probe is answered, so a paused node
/// gets no second copies. Called without the lock of the lane (<paramref name="gate"/>).
/// </summary>
internal sealed class PathFinder(LaneTable table, NodeInstance target, LaneEngine lane, LaneRoute route, Lock gate)
{
    /// <summary>The interval at which a direct connection is tried while packets go through a relay.</summary>
    private static readonly TimeSpan DirectProbeInterval = TimeSpan.FromSeconds(10);

    private long _directProbeAt = long.MinValue;

    /// <summary>Whether a frame holds up the direct connection. That link is slow and not cut, and a relay would only add copies to its load.</summary>
    private bool IsDirectPathBusy => table.Host.Silos.View.Find(target.Id) is { } member && table.Host.Transport.IsReceivingFrom(member.Endpoint);

    public void OnPacketSent()
    {
        if (route.IsRelayed && table.Now >= _directProbeAt)
        {
            ProbeDirectPath();
        }
    }

    public void OnStalled()
    {
        if (route.IsRelayed)
        {
            ProbeDirectPath();
        }

        // A relay that returns no packet may just be slow. It is given up later, with any other silent connection.
        if ((!route.IsRelayed || lane.HasFailures) && !IsDirectPathBusy)
        {
            table.Relay.Probe(target, Write(PathProbe.Challenge));
        }
    }

    /// <summary>Handles a probe. Returns true when the lane has moved to its connection.</summary>
    public bool OnProbe(PathProbe probe, ITransportConnection connection)
    {
        var isRelayed = connection is RelayedConnection;
        if (probe == PathProbe.Challenge && !(isRelayed && IsDirectPathBusy))
        {
            _ = connection.TrySend(Write(PathProbe.Response));
        }

        var isBetter = probe == PathProbe.Response && (isRelayed ? lane.IsStalled : route.IsRelayed);
        if (probe != PathProbe.Switch && !(isBetter && connection.TrySend(Write(PathProbe.Switch))))
        {
            return false;
        }

        _directProbeAt = long.MinValue; // after a pause, the relay may merely have won a race
        route.SwitchTo(connection);
        return true;
    }

    private void ProbeDirectPath()
    {
        _directProbeAt = table.Now + DirectProbeInterval.Ticks;
        if (table.Host.Silos.View.Find(target.Id) is { IsPresent: true } member && member.Instance == target)
        {
            // Nodes up to version 0.3 know no probes. Their acknowledgement shows that the direct path works.
            _ = table.Host.Transport.TrySendFrame(member.Endpoint, Write(PathProbe.Challenge, isAckRequested: true));
        }
    }

    private byte[] Write(PathProbe probe, bool isAckRequested = false)
    {
        lock (gate)
        {
            return lane.WriteProbe(table.Host.Header(), probe, isAckRequested);
        }
    }
}
