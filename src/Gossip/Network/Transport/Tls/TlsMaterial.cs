using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The files and certificates that <see cref="TlsOptions"/> refers to. A property is null if its option is not set.</summary>
internal sealed record TlsMaterial(
    byte[]? CertificateFile, byte[]? KeyFile, byte[]? AuthoritiesFile, X509Certificate2? Certificate, X509Certificate2Collection? Authorities)
{
    /// <summary>Reads the files and calls the selector callbacks of the options. Their exceptions propagate to the caller.</summary>
    /// <exception cref="CryptographicException"><see cref="TlsOptions.AuthoritiesSelector"/> is the only source of authorities, and returned none.</exception>
    public static TlsMaterial Read(TlsOptions options)
    {
        var authorities = options.AuthoritiesSelector?.Invoke();
        if (options is { AuthoritiesSelector: not null, AuthoritiesFile: null } && authorities is not { Count: > 0 })
        {
            // Without authorities of its own, the node would trust all those of the platform.
            throw new CryptographicException($"Tls.{nameof(TlsOptions.AuthoritiesSelector)} returned no certificate. Return at least one trusted authority.");
        }

        return new(Read(options.CertificateFile), Read(options.KeyFile), Read(options.AuthoritiesFile), options.CertificateSelector?.Invoke(), authorities);
    }

    /// <summary>
    /// Computes a hash that changes with the content. File timestamps are not enough: Kubernetes mounts files as symbolic links, whose timestamps stay the same
    /// when the content changes.
    /// </summary>
    public Bits128 Fingerprint()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in (ReadOnlySpan<byte[]?>)[CertificateFile, KeyFile, AuthoritiesFile])
        {
            hash.AppendData(SHA256.HashData(file ?? []));
        }

        hash.AppendData(Certificate?.GetCertHash(HashAlgorithmName.SHA256) ?? []);
        foreach (var authority in Authorities ?? [])
        {
            hash.AppendData(authority.GetCertHash(HashAlgorithmName.SHA256));
        }

        return Bits128.Read(hash.GetHashAndReset());
    }

    private static byte[]? Read(string? path) => path is null ? null : File.ReadAllBytes(path);
}
