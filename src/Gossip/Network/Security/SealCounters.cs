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

    public void Count(DecryptResult verdict)
    {
        switch (verdict)
        {
            case DecryptResult.Opened:
                Opened.Add();
                break;
            case DecryptResult.Unsealed:
                Unsealed.Add();
                break;
            case DecryptResult.UnknownKey:
                UnknownKey.Add();
                break;
            case DecryptResult.Replay:
                Replayed.Add();
                break;
            default:
                BadTag.Add();
                break;
        }
    }
}
