using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>Counts the packets that were sealed (encrypted), opened (decrypted) or dropped, for the metrics.</summary>
internal sealed class SealCounters
{
    public Counter Sealed;
    public Counter Opened;
    public Counter Unsealed;
    public Counter UnknownKey;
    public Counter BadTag;
    public Counter Replayed;

    public void Count(SealVerdict verdict)
    {
        switch (verdict)
        {
            case SealVerdict.Opened:
                Opened.Add();
                break;
            case SealVerdict.Unsealed:
                Unsealed.Add();
                break;
            case SealVerdict.UnknownKey:
                UnknownKey.Add();
                break;
            case SealVerdict.Replay:
                Replayed.Add();
                break;
            default:
                BadTag.Add();
                break;
        }
    }
}
