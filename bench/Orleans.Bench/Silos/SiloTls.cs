using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orleans.Bench.Silos;

/// <summary>Orleans' own TLS, with one new certificate that all silos of a run share.</summary>
internal static class SiloTls
{
    private const string Host = "bench";

    public static byte[] CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        using var certificate = new CertificateRequest($"CN={Host}", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return certificate.Export(X509ContentType.Pkcs12);
    }

    public static void Use(ISiloBuilder silo, byte[] exported)
    {
        var certificate = X509CertificateLoader.LoadPkcs12(exported, password: null);
        silo.UseTls(certificate, options =>
        {
            options.RemoteCertificateValidation = (remote, _, _) => remote.Thumbprint == certificate.Thumbprint;
            options.OnAuthenticateAsClient = static (_, client) => client.TargetHost = Host;
        });
    }
}
