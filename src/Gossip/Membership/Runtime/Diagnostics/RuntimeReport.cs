using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Security;
using Gossip.Swim;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Logs and counts what happens to members and connections, and fails the pending joins through a peer that refused this node.</summary>
internal sealed class RuntimeReport(PendingJoins joins, NodeIdentity identity, int maxMembers, TimeProvider time, ILogger logger) : ISealedTransportOwner
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    // Separate limits: other nodes can trigger refusals, which must not suppress other warnings.
    private readonly Throttle _warningLimit = new(time, WarningInterval);
    private readonly Throttle _refusalLimit = new(time, WarningInterval);
    private readonly Throttle _keyLimit = new(time, WarningInterval);
    private readonly Throttle _rivalLimit = new(time, WarningInterval);

    public NodeCounters Counters { get; } = new();

    public MemberLog Members { get; } = new(logger);

    public BlockedUdpLogger Udp { get; } = new(logger);

    public void OnReplaced(SilentPeer peer) => GossipLog.ConnectionReplaced(logger, peer.Endpoint.ToString(), KeepAlive.IdleSeconds);

    public void OnEngineEvent(in EngineEvent engineEvent, ClusterView view)
    {
        switch (engineEvent.Kind)
        {
            case EngineEventKind.StateChanged:
                OnStateChanged(engineEvent, view);
                break;
            case EngineEventKind.BroadcastReceived:
                Counters.BroadcastsReceived.Add();
                break;
            case EngineEventKind.IdentityConflict when _warningLimit.TryAcquire():
                GossipLog.IdentityConflict(logger, identity.Instance.Id, view.Local.Name, engineEvent.Endpoint.ToString());
                break;
            case EngineEventKind.NewcomerRefused when _refusalLimit.TryAcquire():
                GossipLog.NewcomerRefused(logger, engineEvent.Subject, engineEvent.Endpoint.ToString(), engineEvent.Reason);
                break;
            case EngineEventKind.OtherTable when _rivalLimit.TryAcquire():
                GossipLog.OtherTable(logger, engineEvent.Reason);
                break;
            case EngineEventKind.TableFull when _warningLimit.TryAcquire():
                GossipLog.TableFull(logger, maxMembers, engineEvent.Subject, engineEvent.Endpoint.ToString());
                break;
        }
    }

    /// <summary>Handles the reason why a frame could not be sent, just before the engine fails the joins through that peer without giving one.</summary>
    public void OnUndeliverable(NodeEndpoint peer, Exception? error)
    {
        if (error is TlsRefusedException refused)
        {
            joins.OnTlsRefused(peer, refused);
        }
        else if (error is LinkRefusedException { IsTokenRefused: true })
        {
            joins.OnTokenRefused(peer);
            if (_refusalLimit.TryAcquire())
            {
                GossipLog.TokenRefused(logger, peer.ToString());
            }
        }
        else if (error is LinkRefusedException || error?.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            joins.OnVacant(peer);
        }
        else if (error is InvalidDataException or EndOfStreamException or ConnectionClosedException
            || error?.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            joins.OnEndedByPeer(peer);
        }
    }

    /// <summary>Handles a failed TLS connection. <paramref name="dialled"/> is the default value if the other side dialled.</summary>
    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // Fail the join here only if one side does not use TLS, or if the handshake failed. A refused certificate is different: the join request stays unsent,
        // so OnUndeliverable fails the join later. Failing it here as well could start the next join attempt, which OnUndeliverable would then fail by mistake.
        if (!dialled.IsNone && reason.Fault == TlsFault.Mismatch)
        {
            joins.OnTlsRefused(dialled, reason);
        }

        if (_refusalLimit.TryAcquire())
        {
            GossipLog.TlsRefused(logger, (dialled.IsNone ? reason.Remote : dialled).ToString(), reason.Message);
        }
    }

    /// <summary>Handles a packet whose sender is not the node that authenticated on the connection.</summary>
    public void OnImpostor(NodeId authenticated, NodeId claimed, ITransportConnection connection)
    {
        if (_warningLimit.TryAcquire())
        {
            GossipLog.Impostor(logger, authenticated, connection.RemoteEndpoint.ToString(), claimed);
        }
    }

    public void OnAcceptFailed(in NodeEndpoint local, Exception error) => GossipLog.AcceptFailed(logger, local.ToString(), error.Message);

    public void OnNoReceiveRoom(in NodeEndpoint from, Exception error)
    {
        if (_refusalLimit.TryAcquire())
        {
            GossipLog.NoReceiveRoom(logger, from.ToString(), error.Message);
        }
    }

    public void OnRefused(in NodeEndpoint from, DecryptResult verdict, byte keyId)
    {
        if (!_keyLimit.TryAcquire())
        {
            return;
        }

        switch (verdict)
        {
            case DecryptResult.Unsealed:
                GossipLog.UnsealedRefused(logger, from.ToString());
                break;
            case DecryptResult.UnknownKey:
                GossipLog.UnknownKeyRefused(logger, from.ToString(), RingKey.FormatId(keyId));
                break;
            default:
                GossipLog.BadSealRefused(logger, from.ToString());
                break;
        }
    }

    public void OnRefusedByPeer(in NodeEndpoint from, byte keyId)
    {
        if (_keyLimit.TryAcquire())
        {
            GossipLog.NotUnderstood(logger, from.ToString(), RingKey.FormatId(keyId));
        }
    }

    /// <summary>Handles a node that has this node's key, but another cluster name or service id.</summary>
    public void OnOtherCluster(NodeInstance node, NodeEndpoint from, string difference)
    {
        if (_refusalLimit.TryAcquire())
        {
            GossipLog.NewcomerRefused(logger, node, from.ToString(), JoinCompatibility.DescribeOtherCluster(difference));
        }
    }

    public void OnKeyMismatch(in NodeEndpoint dialled) => joins.OnKeyMismatch(dialled);

    private void OnStateChanged(in EngineEvent change, ClusterView view)
    {
        if (change is { Before: MemberState.Joining, After: MemberState.Dead or MemberState.Left })
        {
            return; // the member was already dead or had left when this node first learned of it
        }

        Counters.Suspicions.Add(change.After == MemberState.Suspect ? 1 : 0);
        Counters.Deaths.Add(change.After == MemberState.Dead ? 1 : 0);
        Counters.Refuted.Add(change is { Before: MemberState.Suspect, After: MemberState.Alive } ? 1 : 0);
        Members.OnStateChanged(change, view);
    }
}

/// <summary>Counts changes of members' states, and broadcasts, for the metrics.</summary>
internal sealed class NodeCounters
{
    public Counter Suspicions;
    public Counter Deaths;

    /// <summary>Suspected members that turned out to be alive.</summary>
    public Counter Refuted;

    public Counter BroadcastsSent;
    public Counter BroadcastsReceived;
}
