using Gossip.Primitives;
using Gossip.Security;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Reports packets that could not be decrypted. It logs rate-limited warnings, and fails the pending joins through a peer whose keys differ.</summary>
internal sealed class KeyMismatchWatch(Action<NodeEndpoint> onMismatch, TimeProvider time, ILogger logger) : ISealedTransportOwner
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly Throttle _warningLimit = new(time, WarningInterval);

    public void OnRefused(in NodeEndpoint from, SealVerdict verdict, byte keyId)
    {
        if (!_warningLimit.TryAcquire())
        {
            return;
        }

        switch (verdict)
        {
            case SealVerdict.Unsealed:
                GossipLog.UnsealedRefused(logger, from.ToString());
                break;
            case SealVerdict.UnknownKey:
                GossipLog.UnknownKeyRefused(logger, from.ToString(), RingKey.FormatId(keyId));
                break;
            default:
                GossipLog.BadSealRefused(logger, from.ToString());
                break;
        }
    }

    public void OnRefusedByPeer(in NodeEndpoint from, byte keyId)
    {
        if (_warningLimit.TryAcquire())
        {
            GossipLog.NotUnderstood(logger, from.ToString(), RingKey.FormatId(keyId));
        }
    }

    public void OnKeyMismatch(in NodeEndpoint dialled) => onMismatch(dialled);
}
