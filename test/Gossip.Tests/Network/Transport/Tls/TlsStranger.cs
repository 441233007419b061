using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Transport.Tls;

/// <summary>A TLS client that finishes the handshake but is not a node.</summary>
internal static class TlsStranger
{
    /// <summary>The name on the certificate that a new connection is shown.</summary>
    public static async Task<string> SeesAsync(NodeEndpoint endpoint)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(endpoint.ToIPEndPoint(), TestContext.Current.CancellationToken);
        await using var stream = await ShakeHandsAsync(client.Client);
        return ((X509Certificate2)stream.RemoteCertificate!).GetNameInfo(X509NameType.SimpleName, forIssuer: false);
    }

    public static async Task<SslStream> ShakeHandsAsync(Socket socket)
    {
        var stream = new SslStream(new NetworkStream(socket));
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(TestAuthority.Common.Root);
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                ApplicationProtocols = [new("gossip/1")],
                CertificateChainPolicy = policy,
                RemoteCertificateValidationCallback = static (_, _, _, errors) =>
                    (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None,
            },
            TestContext.Current.CancellationToken);
        return stream;
    }
}
