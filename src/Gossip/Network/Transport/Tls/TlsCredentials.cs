using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Gossip.Transport;

/// <summary>The certificates of a node, and the authorities that it trusts.</summary>
/// <param name="CertificateContext">
/// The certificate of the node with its intermediate certificates; null for a node that only dials and has no certificate.
/// </param>
/// <param name="Authorities">The trusted authorities; empty if the platform's authorities are used.</param>
internal sealed record TlsCredentials(SslStreamCertificateContext? CertificateContext, X509Certificate2Collection Authorities)
{
    private const string PemPrefix = "-----BEGIN ";

    /// <exception cref="CryptographicException">A certificate, a key or a password is wrong. The message names the option.</exception>
    public static TlsCredentials Load(TlsMaterial material, TlsOptions options)
    {
        X509Certificate2Collection intermediates = [];
        var leaf = material.Certificate
            ?? (material.CertificateFile is { } file
                ? ReadOption(nameof(TlsOptions.CertificateFile), () => Read(file, material.KeyFile, options.Password, intermediates))
                : null);
        if (leaf is { HasPrivateKey: false })
        {
            throw new CryptographicException(
                $"Tls.{nameof(TlsOptions.CertificateSelector)} returned a certificate without its private key. Load the certificate together with its key.");
        }

        leaf = leaf is not null && OperatingSystem.IsWindows() ? WithStoredKey(leaf) : leaf;
        X509Certificate2Collection authorities = [.. material.Authorities ?? []];
        if (material.AuthoritiesFile is { } roots)
        {
            ReadOption(nameof(TlsOptions.AuthoritiesFile), () =>
            {
                var countBeforeImport = authorities.Count;
                authorities.ImportFromPem(Text(roots));
                return authorities.Count > countBeforeImport
                    ? authorities
                    : throw new CryptographicException("the file contains no certificate in PEM format.");
            });
        }

        intermediates.AddRange(authorities);
        return new TlsCredentials(leaf is null ? null : SslStreamCertificateContext.Create(leaf, intermediates, offline: true), authorities);
    }

    private static X509Certificate2 Read(byte[] certificate, byte[]? key, string? password, X509Certificate2Collection intermediates)
    {
        var text = Text(certificate);
        if (!text.Contains(PemPrefix, StringComparison.Ordinal))
        {
            intermediates.AddRange(X509CertificateLoader.LoadPkcs12Collection(certificate, password));
            var leaf = intermediates.FirstOrDefault(static candidate => candidate.HasPrivateKey)
                ?? throw new CryptographicException("the file contains no private key.");
            intermediates.Remove(leaf);
            return leaf;
        }

        intermediates.ImportFromPem(text);
        if (intermediates.Count > 0)
        {
            intermediates.RemoveAt(0); // the certificate of the node itself
        }

        var keyText = key is null ? text : Text(key);
        return password is null
            ? X509Certificate2.CreateFromPem(text, keyText)
            : X509Certificate2.CreateFromEncryptedPem(text, keyText, password);
    }

    /// <summary>
    /// Imports a key that exists only in the memory of the process into the operating system's key store. TLS on Windows does not accept such a key, which
    /// every certificate from PEM has.
    /// </summary>
    [SupportedOSPlatform("windows")]
    public static X509Certificate2 WithStoredKey(X509Certificate2 certificate)
    {
        using var key = (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey() ?? certificate.GetRSAPrivateKey();
        return key is ECDsaCng { Key.IsEphemeral: true } or RSACng { Key.IsEphemeral: true }
            ? X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null)
            : certificate;
    }

    private static string Text(byte[] file) => Encoding.Latin1.GetString(file);

    private static T ReadOption<T>(string option, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new CryptographicException($"Tls.{option} cannot be used: {e.Message}", e);
        }
    }
}
