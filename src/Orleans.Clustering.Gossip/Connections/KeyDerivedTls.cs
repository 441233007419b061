using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Security;
using Gossip.Transport;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;

namespace Orleans.Clustering.Gossip;

/// <summary>Orleans' own TLS. Both sides derive the same certificate from the key that they have proved, and accept no other.</summary>
internal sealed class KeyDerivedTls(IServiceProvider services, TimeSpan timeout)
{
    private const string Name = "silo";
    private const int PrivateKeySize = 32;

    private readonly ConditionalWeakTable<RingKey, TlsOptions> _options = [];

    /// <summary>Runs <paramref name="use"/> on the encrypted pipe, unless the handshake fails.</summary>
    public Task RunAsServerAsync(IDuplexPipe transport, RingKey key, Func<IDuplexPipe, Task> use) =>
        RunAsync(transport, builder => builder.UseServerTls(OptionsOf(key)), use);

    /// <inheritdoc cref="RunAsServerAsync"/>
    public Task RunAsClientAsync(IDuplexPipe transport, RingKey key, Func<IDuplexPipe, Task> use) =>
        RunAsync(transport, builder => builder.UseClientTls(OptionsOf(key)), use);

    private static X509Certificate2 DeriveCertificate(RingKey key)
    {
        var secret = new byte[PrivateKeySize];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes, secret, salt: [], info: "gossip grain certificate"u8);
        secret[0] &= 0x7F; // below the order of the curve
        using var signer = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = secret });
        var request = new CertificateRequest($"CN={Name}", signer, HashAlgorithmName.SHA256);
        var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1000));
        return OperatingSystem.IsWindows() ? TlsCredentials.WithStoredKey(certificate) : certificate;
    }

    /// <summary>Uses a context of its own, so that the features of the application's own TLS stay on the connection.</summary>
    private Task RunAsync(IDuplexPipe transport, Action<IConnectionBuilder> useTls, Func<IDuplexPipe, Task> use)
    {
        var builder = new ConnectionBuilder(services);
        useTls(builder);
        builder.Run(encrypted => use(encrypted.Transport));
        return builder.Build()(new DefaultConnectionContext { Transport = transport });
    }

    private TlsOptions OptionsOf(RingKey key) => _options.GetOrAdd(key, CreateOptions);

    private TlsOptions CreateOptions(RingKey key)
    {
        var certificate = DeriveCertificate(key);
        var publicKey = certificate.GetPublicKey();
        return new()
        {
            LocalCertificate = certificate,
            ClientCertificateMode = RemoteCertificateMode.RequireCertificate,
            RemoteCertificateValidation = (remote, _, _) => remote.GetPublicKey().SequenceEqual(publicKey),
            OnAuthenticateAsClient = static (_, options) => options.TargetHost = Name,
            HandshakeTimeout = timeout,
        };
    }
}
