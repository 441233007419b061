using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Certificates that their authority has revoked, by a list that a web server of the test publishes.</summary>
[Real]
public sealed class RevocationTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(X509RevocationMode.NoCheck, true, true, JoinFailure.None, "")]
    [InlineData(X509RevocationMode.Online, true, false, JoinFailure.None, "")]
    [InlineData(X509RevocationMode.Online, true, true, JoinFailure.CertificateRefused, "is revoked")]
    [InlineData(X509RevocationMode.Online, false, false, JoinFailure.CertificateRefused, "Tls.RevocationMode")]
    public async Task Revoked_certificate_is_refused_where_the_option_says_so(
        X509RevocationMode mode, bool hasList, bool isRevoked, JoinFailure failure, string told)
    {
        var authority = new TestAuthority("revoking");
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var url = $"http://{server.LocalEndpoint}/{Guid.NewGuid():N}.crl"; // the platform keeps lists by their address
        using var good = authority.Issue(revocationList: url);
        using var other = authority.Issue(revocationList: hasList ? url : null);
        var list = new CertificateRevocationListBuilder();
        if (isRevoked)
        {
            list.AddEntry(other);
        }

        var published = list.Build(authority.Root, 1, DateTimeOffset.UtcNow.AddHours(1), HashAlgorithmName.SHA256);
        var serving = ServeAsync(server, published);

        await using var cluster = new LocalCluster();
        var host = await StartAsync(good, mode);
        var newcomer = await StartAsync(other, X509RevocationMode.NoCheck);
        var result = Assert.Single(await newcomer.JoinAsync([host.Address()], Cancel));
        Assert.Equal(failure, result.Failure);
        Assert.Contains(told, result.Error?.Message ?? "", StringComparison.Ordinal);

        server.Stop();
        await serving;

        Task<GossipNode> StartAsync(X509Certificate2 certificate, X509RevocationMode revocation) => cluster.AddAloneAsync(options =>
        {
            options.Tls = authority.Options(certificate);
            options.Tls.RevocationMode = revocation;
        });
    }

    [Fact]
    public async Task Certificate_of_a_stranger_causes_no_download()
    {
        var authority = new TestAuthority("revoking");
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        using var good = authority.Issue();
        using var strange = new TestAuthority("strange").Issue(revocationList: $"http://{server.LocalEndpoint}/{Guid.NewGuid():N}.crl");
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(options =>
        {
            options.Tls = authority.Options(good);
            options.Tls.RevocationMode = X509RevocationMode.Online;
        });
        var newcomer = await cluster.AddAloneAsync(options => options.Tls = authority.Options(strange));

        Assert.Equal(JoinFailure.CertificateRefused, Assert.Single(await newcomer.JoinAsync([host.Address()], Cancel)).Failure);
        Assert.False(server.Pending());
    }

    private static async Task ServeAsync(TcpListener server, byte[] list)
    {
        try
        {
            while (true)
            {
                using var client = await server.AcceptTcpClientAsync(Cancel);
                var stream = client.GetStream();
                using var request = new StreamReader(stream, leaveOpen: true);
                while (await request.ReadLineAsync(Cancel) is { Length: > 0 })
                {
                    // Whatever is asked for, the answer is the list.
                }

                await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {list.Length}\r\nConnection: close\r\n\r\n"), Cancel);
                await stream.WriteAsync(list, Cancel);
            }
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            // It was stopped.
        }
    }
}
