using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Node;

/// <content>Log messages about failed TLS connections.</content>
internal sealed partial class NodeRuntime
{
    public void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // A refused certificate leaves the frame of a join unsent, and OnUndeliverable ends that join. If it ended here, that report could end the next one.
        if (!dialled.IsNone && reason.Fault == TlsFault.Mismatch)
        {
            Joiner.OnTlsRefused(dialled, reason);
        }

        if (_refusals.TryTake())
        {
            GossipLog.TlsRefused(_logger, (dialled.IsNone ? reason.Remote : dialled).ToString(), reason.Message);
        }
    }

    public void OnImpostor(NodeId speaker, NodeId claimed, ITransportConnection connection)
    {
        if (_warnings.TryTake())
        {
            GossipLog.Impostor(_logger, speaker, connection.RemoteEndpoint.ToString(), claimed);
        }
    }
}
