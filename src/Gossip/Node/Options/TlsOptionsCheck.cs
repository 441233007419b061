using Gossip.Transport;

namespace Gossip.Node;

/// <summary>Validates the TLS options and the files that they name. It reports all problems at once, and each message says what to change.</summary>
internal static class TlsOptionsCheck
{
    private const string Tls = nameof(GossipOptions.Tls);
    private const string CertificateFile = $"{Tls}.{nameof(TlsOptions.CertificateFile)}";

    public static void Check(GossipOptions options, List<string> failures)
    {
        if (options.Tls is not { } tls)
        {
            return;
        }

        var listens = !options.Client && !options.WebOnly;
        var needsCertificate = listens || tls.KeyFile is not null;
        if (needsCertificate && tls.CertificateFile is null && tls.CertificateSelector is null)
        {
            failures.Add($"{Tls} is set, but this node has no certificate: set {CertificateFile} to a PEM or PKCS#12 file.");
        }

        if (tls.CertificateFile is not null && tls.CertificateSelector is not null)
        {
            failures.Add($"{CertificateFile} and {nameof(tls.CertificateSelector)} are both set: remove one.");
        }

        if (tls is { AuthoritiesFile: null, AuthoritiesSelector: null, PeerName: null, CertificateValidation: null, AcceptNodeId: null })
        {
            failures.Add(
                $"{Tls} trusts every certificate authority that the operating system trusts, and anyone can get a certificate from them: "
                + $"set {Tls}.{nameof(tls.AuthoritiesFile)} to the certificate of your own authority, "
                + $"or {Tls}.{nameof(tls.PeerName)} to a DNS name that only the certificates of your nodes contain.");
        }

        try
        {
            TlsCredentials.Load(TlsMaterial.Read(tls), tls);
        }
        catch (Exception e) // user callbacks may throw any exception
        {
            failures.Add($"{Tls}: {e.Message}");
        }
    }
}
