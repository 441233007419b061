using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>
/// Exchanges the <see cref="PathProbe"/> packets that move a stalled lane to a relay, and back. No frame moves before a probe is answered, so a paused node
/// gets no second copies. Called without the lock of the lane.
/// </summary>
internal sealed class RelayPathProber(LaneTable table, NodeInstance target, LaneDriver lane)
{
    /// <summary>The interval at which a direct connection is tried while packets go through a relay.</summary>
    private static readonly TimeSpan DirectProbeInterval = TimeSpan.FromSeconds(10);

    private Instant _directProbeAt = Instant.LongAgo;

    public DeliveryStallReporter Alarm { get; } = new(table, target, lane.Engine);

    /// <summary>Whether a frame holds up the direct connection. That link is slow and not cut, and a relay would only add copies to its load.</summary>
    private bool IsDirectPathBusy => table.Routing.View.Find(target.Id) is { } member && table.Host.Transport.IsReceivingFrom(member.Endpoint);

    public void OnPacketSent()
    {
        Alarm.OnPacketSent();
        if (lane.Route.IsRelayed && table.Now >= _directProbeAt)
        {
            ProbeDirectPath();
        }
    }

    public void OnStalled()
    {
        try
        {
            Alarm.OnStalled();
            if (lane.Route.IsRelayed)
            {
                ProbeDirectPath();
            }

            // A relay that returns no packet may just be slow. It is given up later, with any other silent connection.
            if ((!lane.Route.IsRelayed || lane.Engine.HasFailures) && !IsDirectPathBusy)
            {
                table.Relay.Probe(target, Write(PathProbe.Challenge));
            }
        }
        catch (Exception error)
        {
            table.Host.Logger.TransmissionFailed(target, error); // not rethrown: this is the thread of a timer
        }
    }

    /// <summary>Handles a probe, which may move the lane to its connection.</summary>
    public void OnProbe(PathProbe probe, ITransportConnection connection)
    {
        var isRelayed = connection is RelayedConnection;
        if (probe == PathProbe.Challenge && !(isRelayed && IsDirectPathBusy))
        {
            _ = connection.TrySend(Write(PathProbe.Response));
        }

        var isBetter = probe == PathProbe.Response && (isRelayed ? lane.Engine.IsStalled : lane.Route.IsRelayed);
        if (probe != PathProbe.Switch && !(isBetter && connection.TrySend(Write(PathProbe.Switch))))
        {
            return;
        }

        SwitchTo(connection);
    }

    /// <summary>Moves the lanes of both nodes to the new connection. Each would keep the silent one for seconds, because it still takes frames.</summary>
    public void OnConnectionReplaced(in NodeEndpoint endpoint)
    {
        _ = table.Host.Transport.TrySendFrame(endpoint, Write(PathProbe.Switch));
        SwitchTo(null);
    }

    private void SwitchTo(ITransportConnection? connection)
    {
        _directProbeAt = Instant.LongAgo; // after a pause, the relay may merely have won a race
        lane.Route.SwitchTo(connection);
        using var turn = lane.BeginTurn();
        lane.Engine.OnPathChanged(table.Now);
    }

    private void ProbeDirectPath()
    {
        _directProbeAt = table.Now + DirectProbeInterval;
        if (table.Routing.View.Find(target.Id) is { IsPresent: true } member && member.Instance == target)
        {
            // The acknowledgement also shows that the direct path works.
            _ = table.Host.Transport.TrySendFrame(member.Endpoint, Write(PathProbe.Challenge, isAckRequested: true));
        }
    }

    private byte[] Write(PathProbe probe, bool isAckRequested = false)
    {
        lock (lane.Gate)
        {
            return lane.Engine.Transmitter.WriteProbe(table.Host.Header(), probe, isAckRequested);
        }
    }
}
