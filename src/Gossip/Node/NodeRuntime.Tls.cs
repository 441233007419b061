using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;

namespace Gossip.Node;

/// <content>Reports failed TLS connections, and packets whose sender differs from the authenticated node.</content>
internal sealed partial class NodeRuntime
{
    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // Fail the join here only if one side does not use TLS, or if the handshake failed. A refused certificate is different: the join request stays unsent,
        // so OnUndeliverable fails the join later. Failing it here as well could start the next join attempt, which OnUndeliverable would then fail by mistake.
        if (!dialled.IsNone && reason.Fault == TlsFault.Mismatch)
        {
            Joiner.OnTlsRefused(dialled, reason);
        }

        if (_refusalLimit.TryAcquire())
        {
            GossipLog.TlsRefused(_logger, (dialled.IsNone ? reason.Remote : dialled).ToString(), reason.Message);
        }
    }

    public void OnImpostor(NodeId authenticated, NodeId claimed, ITransportConnection connection)
    {
        if (_warningLimit.TryAcquire())
        {
            GossipLog.Impostor(_logger, authenticated, connection.RemoteEndpoint.ToString(), claimed);
        }
    }
}
