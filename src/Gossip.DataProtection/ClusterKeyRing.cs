using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;

namespace Gossip.DataProtection;

/// <summary>
/// Asks the store for a key that ASP.NET Core's key ring lacks. A key is in the store before any instance uses it, but a ring is only renewed in the
/// background. Without this, a cookie with a new key could be refused on another instance.
/// </summary>
internal sealed class ClusterKeyRing(IKeyRingProvider rings, ClusterKeyManager keys) : IKeyRingProvider
{
    private volatile IKeyRing? _last;

    public IKeyRing GetCurrentKeyRing()
    {
        try
        {
            // ASP.NET Core builds no first ring while a key is due and cannot be created.
            if (_last is null && keys.FindFallback() is { } fallback)
            {
                return new Ring(new FallbackRing(fallback), keys);
            }

            var current = new Ring(rings.GetCurrentKeyRing(), keys);
            _last = current;
            return current;
        }
        catch (GossipException) when (_last is { } last)
        {
            // ASP.NET Core keeps its ring after a failed renewal, but throws the failure at one caller. The health check shows it instead.
            return last;
        }
    }

    private sealed class FallbackRing(IKey key) : IKeyRing
    {
        public IAuthenticatedEncryptor? DefaultAuthenticatedEncryptor => key.CreateEncryptor();

        public Guid DefaultKeyId => key.KeyId;

        public IAuthenticatedEncryptor? GetAuthenticatedEncryptorByKeyId(Guid keyId, out bool isRevoked)
        {
            isRevoked = false;
            return null;
        }
    }

    private sealed class Ring(IKeyRing ring, ClusterKeyManager keys) : IKeyRing
    {
        public IAuthenticatedEncryptor? DefaultAuthenticatedEncryptor => ring.DefaultAuthenticatedEncryptor;

        public Guid DefaultKeyId => ring.DefaultKeyId;

        public IAuthenticatedEncryptor? GetAuthenticatedEncryptorByKeyId(Guid keyId, out bool isRevoked)
        {
            if (ring.GetAuthenticatedEncryptorByKeyId(keyId, out isRevoked) is { } known)
            {
                isRevoked |= keys.IsRevoked(keyId);
                return known;
            }

            var key = keys.FindNew(keyId);
            isRevoked = key?.IsRevoked ?? false;
            return key?.CreateEncryptor();
        }
    }
}
