using Gossip.Security;

namespace Gossip.Tests.Security;

internal static class Ciphers
{
    /// <summary>Skips a test on a platform without a cipher, as Windows 10 is without ChaCha20-Poly1305.</summary>
    public static void SkipWithout(GossipCipher cipher)
    {
        if (SealCipher.FindProblem(cipher) is { } problem)
        {
            Skipping.Because(problem);
        }
    }
}
