using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Tests.Transport;

/// <summary>An authority of a test's own, and the certificates that it issues.</summary>
internal sealed class TestAuthority
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    private static readonly TimeSpan Slack = TimeSpan.FromHours(1);

    /// <param name="name">Its name.</param>
    /// <param name="above">The issuing authority. Default: none, which makes this one a root.</param>
    public TestAuthority(string name = "gossip tests", TestAuthority? above = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        var now = DateTimeOffset.UtcNow;
        Root = above is null
            ? request.CreateSelfSigned(now - (4 * Slack), now + (4 * Slack))
            : request.Create(above.Root, now - (2 * Slack), now + (2 * Slack), RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }

    /// <summary>The authority that tests share by default.</summary>
    public static TestAuthority Common { get; } = new();

    public X509Certificate2 Root { get; }

    /// <summary>Issues a certificate for the given names and usages.</summary>
    public X509Certificate2 Issue(
        string name = "node", NodeId? node = null, string? dnsName = null, bool expired = false, string? revocationList = null, params string[] usages)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (node is { } id)
        {
            names.AddUri(new Uri($"gossip:node:{id}"));
        }

        if (dnsName is not null)
        {
            names.AddDnsName(dnsName);
        }

        if (node is not null || dnsName is not null)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        if (revocationList is not null)
        {
            request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([revocationList]));
        }

        if (usages.Length > 0)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. usages.Select(static usage => new Oid(usage))], critical: false));
        }

        var now = DateTimeOffset.UtcNow;
        using var issued = request.Create(Root, now - Slack, expired ? now - (Slack / 2) : now + Slack, RandomNumberGenerator.GetBytes(8));
        using var pair = issued.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(pair.Export(X509ContentType.Pkcs12), null); // Windows wants keys that are stored
    }

    /// <summary>Options with a certificate of this authority, which trust it.</summary>
    public TlsOptions Options(X509Certificate2? certificate = null)
    {
        var own = certificate ?? Issue();
        return new TlsOptions { CertificateSelector = () => own, AuthoritiesSelector = () => [Root] };
    }
}
