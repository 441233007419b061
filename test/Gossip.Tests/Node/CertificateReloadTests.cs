using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Gossip.Tests.Transport.Tls;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Certificates in files, and what happens when those change under a running node.</summary>
[Real]
public sealed class CertificateReloadTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-tls-");

    private static TestAuthority Authority => TestAuthority.Common;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task New_connections_use_a_new_certificate_and_old_ones_continue()
    {
        var logs = new LogLines();
        Write("node.pem", Pem(Authority.Issue("first")));
        await using var cluster = new LocalCluster();
        var node = await StartAsync(cluster, logs);
        var member = await cluster.JoinAsync(node, options => options.Tls = Authority.Options());
        Assert.Equal("first", await SeenAsync(node));
        var counters = node.Runtime.Sockets.Counters;

        Write("node.pem", Pem(Authority.Issue("second")));
        Assert.Equal("second", await SeenAsync(node));
        await logs.FirstAsync("CN=second");

        // Half written, as while the file is copied.
        Write("node.pem", Pem(Authority.Issue("third"))[..200]);
        Assert.Equal("second", await SeenAsync(node));
        Assert.Equal("second", await SeenAsync(node));
        await logs.FirstAsync("Tls.CertificateFile cannot be used");
        Assert.Equal(1, logs.Count("Tls.CertificateFile cannot be used"));

        File.Delete(Named("node.pem"));
        Assert.Equal("second", await SeenAsync(node));
        await logs.FirstAsync("node.pem");

        Write("node.pem", Pem(Authority.Issue("fourth")));
        Assert.Equal("fourth", await SeenAsync(node));

        member.Messages.Handle(MessageTypeNumber.FirstUser, static (_, _) => default);
        Assert.True((await node.Messages.SendAsync(
            Target.All, MessageTypeNumber.FirstUser, MessagePayload.FromText("still there?"), cancellationToken: Cancel)).Succeeded);
        Assert.Equal(0, counters.ConnectionsClosed.Value);
    }

    [Fact]
    public async Task A_new_authority_is_trusted_without_a_restart()
    {
        var next = new TestAuthority("next");
        Write("node.pem", Pem(Authority.Issue()));
        await using var cluster = new LocalCluster();
        var node = await StartAsync(cluster, null);
        var options = next.Options();
        options.AuthoritiesSelector = () => [next.Root, Authority.Root];
        var newcomer = await cluster.AddAloneAsync(one => one.Tls = options);
        Assert.Equal(JoinFailure.CertificateRefused, Assert.Single(await newcomer.JoinAsync([node.Address()], Cancel)).Failure);

        Write("authorities.pem", $"{Authority.Root.ExportCertificatePem()}\n{next.Root.ExportCertificatePem()}");
        Assert.Equal(JoinFailure.None, Assert.Single(await newcomer.JoinAsync([node.Address()], Cancel)).Failure);
    }

    /// <summary>Without authorities, a node would trust every certificate that a public authority has issued.</summary>
    [Fact]
    public void Empty_source_of_authorities_is_refused()
    {
        var options = Authority.Options();
        X509Certificate2Collection trusted = [Authority.Root];
        options.AuthoritiesSelector = () => trusted;
        var source = new Gossip.Transport.TlsCredentialSource(options, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);

        trusted = [];
        Assert.Single(source.Current.Authorities); // a running node keeps the previous ones
        Assert.Contains("AuthoritiesSelector returned no certificate", Refusal(), StringComparison.Ordinal);

        trusted = [Authority.Root];
        Write("empty.pem", "");
        options.AuthoritiesFile = Named("empty.pem");
        Assert.Contains("AuthoritiesFile cannot be used", Refusal(), StringComparison.Ordinal);

        string Refusal() => Assert.Throws<GossipOptionsException>(() => GossipNode.Create(new GossipOptions { Tls = options })).Message;
    }

    [Theory]
    [InlineData("certificate", 3, "*", "CertificateFile cannot be used: The certificate contents")]
    [InlineData("key", 2, "*", "The key contents")]
    [InlineData("key", 2, "A", "The key contents")]
    [InlineData("authorities", 1, "-", "AuthoritiesFile cannot be used: the file contains no certificate")]
    public void Syntax_error_in_a_PEM_file_names_the_damaged_part(string damaged, int index, string inserted, string expected)
    {
        using var certificate = Authority.Issue();
        using var key = System.Security.Cryptography.ECDsa.Create();
        foreach (var (name, pem) in new[]
        {
            ("certificate", certificate.ExportCertificatePem()),
            ("key", key.ExportPkcs8PrivateKeyPem()),
            ("authorities", Authority.Root.ExportCertificatePem()),
        })
        {
            string[] lines = ["a comment", .. pem.Split('\n')];
            lines[index] = name == damaged ? inserted + lines[index] : lines[index];
            Write(name, string.Join("\r\n", lines));
        }

        var tls = damaged == "authorities" ? Authority.Options() : new TlsOptions { CertificateFile = Named("certificate"), KeyFile = Named("key") };
        tls.AuthoritiesFile = Named("authorities");
        var error = Assert.Throws<GossipOptionsException>(() => GossipNode.Create(new GossipOptions { Tls = tls }));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    /// <summary>All formats of certificate files.</summary>
    [Theory]
    [InlineData("one file")]
    [InlineData("two files")]
    [InlineData("an encrypted key")]
    [InlineData("PKCS#12")]
    [InlineData("an intermediate authority")]
    public async Task Certificates_are_read_from_every_supported_file_format(string kind)
    {
        const string password = "a password for tests";
        var certificate = Authority.Issue("from a file");
        var tls = Tls();
        switch (kind)
        {
            case "two files":
                Write("node.pem", certificate.ExportCertificatePem());
                Write("key.pem", Key(certificate).ExportPkcs8PrivateKeyPem());
                tls.KeyFile = Named("key.pem");
                break;
            case "an encrypted key":
                var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
                Write("node.pem", $"{certificate.ExportCertificatePem()}\n{Key(certificate).ExportEncryptedPkcs8PrivateKeyPem(password, encryption)}");
                tls.Password = password;
                break;
            case "PKCS#12":
                await File.WriteAllBytesAsync(Named("node.pem"), certificate.Export(X509ContentType.Pkcs12, password), Cancel);
                tls.Password = password;
                break;
            case "an intermediate authority":
                var between = new TestAuthority("between", Authority);
                Write("node.pem", $"{Pem(between.Issue("from a file"))}\n{between.Root.ExportCertificatePem()}");
                break;
            default:
                Write("node.pem", Pem(certificate));
                break;
        }

        await using var cluster = new LocalCluster();
        var node = await cluster.AddAloneAsync(options => options.Tls = tls);
        var member = await cluster.JoinAsync(node, options => options.Tls = Authority.Options());
        Assert.Equal("from a file", await SeenAsync(node));
    }

    private static Task<string> SeenAsync(GossipNode node) => TlsStranger.SeesAsync(NodeEndpoint.From(node.View.Local.Address));

    private static ECDsa Key(X509Certificate2 certificate) => certificate.GetECDsaPrivateKey()!;

    private static string Pem(X509Certificate2 certificate) => $"{certificate.ExportCertificatePem()}\n{Key(certificate).ExportPkcs8PrivateKeyPem()}";

    private string Named(string file) => Path.Combine(_directory.FullName, file);

    private void Write(string file, string text) => File.WriteAllText(Named(file), text);

    private TlsOptions Tls()
    {
        Write("authorities.pem", Authority.Root.ExportCertificatePem());
        return new TlsOptions { CertificateFile = Named("node.pem"), AuthoritiesFile = Named("authorities.pem") };
    }

    private Task<GossipNode> StartAsync(LocalCluster cluster, LogLines? logs) => cluster.AddAloneAsync(options => options.Tls = Tls(), logs);
}
