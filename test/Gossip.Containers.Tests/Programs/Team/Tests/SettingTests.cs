using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip;
using Gossip.Testcontainers;
using Xunit;
using static Team.Clusters;

namespace Team;

public sealed class SettingTests
{
    private const string FurtherSettings = """
        {
          "Gossip": {
            "AdvertiseAddress": "127.0.0.4",
            "AllowedNetworks": "127.0.0.0/24,127.0.1.0/24",
            "DnsServers": [ "127.0.0.53" ],
            "SeedsFile": "/etc/shop/seeds",
            "Tls": { "CertificateFile": "/secrets/tls.pem" }
          }
        }
        """;

    private static readonly X509Certificate2 Certificate = new CertificateRequest("CN=team", ECDsa.Create(), HashAlgorithmName.SHA256)
        .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(5));

    /// <summary>TeamTests take the file from docs/orleans/clustering.md.</summary>
    [Fact]
    public Task Production_settings_in_json_keep_the_store() => AssertStoreOutlastsAllContainersAsync(Three()
        .WithFile("/app/appsettings.json", File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "production.json")))
        .WithFile("/app/appsettings.Production.json", FurtherSettings));

    [Fact]
    public Task Production_settings_in_code_keep_the_store() => AssertStoreOutlastsAllContainersAsync(Three().WithVariable("InCode", "production"));

    [Fact]
    public async Task Directory_in_code_still_shows_the_silos_files()
    {
        await using var cluster = await Three().WithVariable("InCode", "production").StartAsync();

        Assert.NotEmpty(await cluster["ana"].Container.ReadFileAsync("/var/lib/shop/table/identity", Token));
    }

    [Fact]
    public async Task Client_with_a_certificate_joins_silos_with_TLS_and_creates_their_table()
    {
        await using var cluster = await WithClientTls(WithSiloTls(Three())).WithVariable("InCode", "Never").StartAsync();

        Assert.True(await cluster.NewClerk().HasGossipTlsAsync());
        Assert.Equal(1, await cluster.Node.Store.IncrementAsync("visits", Token));
    }

    [Fact]
    public async Task Client_with_a_certificate_joins_silos_without_TLS()
    {
        await using var cluster = await WithClientTls(Three()).StartAsync();

        Assert.False(await cluster.NewClerk().HasGossipTlsAsync());
    }

    [Fact]
    public async Task Client_without_a_certificate_names_TLS() => Assert.Contains("Gossip:Tls", await WithSiloTls(Three()).ReadFailureAsync());

    [Theory]
    [InlineData("AcceptApplicationVersion")]
    [InlineData("AdvertisedIPAddress")]
    [InlineData("BindAddress")]
    [InlineData("EncryptionKeys")]
    [InlineData("gateway")]
    [InlineData("InitialNodes")]
    [InlineData("Votes")]
    [InlineData("WithPorts")]
    public async Task Setting_in_code_that_cannot_work_is_named(string setting)
    {
        var failure = await Three().WithVariable("InCode", setting).ReadFailureAsync();

        Assert.True(failure.Contains(setting, StringComparison.Ordinal), failure); // Assert.Contains would cut the message short
    }

    private static SiloClusterBuilder WithSiloTls(SiloClusterBuilder builder) => builder
        .WithFile("/secrets/tls.pem", $"{Certificate.ExportCertificatePem()}\n{Certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}")
        .WithVariable("Gossip__Tls__CertificateFile", "/secrets/tls.pem")
        .WithVariable("Gossip__Tls__AuthoritiesFile", "/secrets/tls.pem");

    private static SiloClusterBuilder WithClientTls(SiloClusterBuilder builder) => builder.ConfigureClient(static client => client.AddGossip(
        static options => options.Tls = new TlsOptions { CertificateSelector = static () => Certificate, AuthoritiesSelector = static () => [Certificate] }));

    private static async Task AssertStoreOutlastsAllContainersAsync(SiloClusterBuilder builder)
    {
        await using var cluster = await builder.StartAsync();
        await cluster.Node.Store.IncrementAsync("visits", Token);
        var image = cluster["ana"].Container.Image.FullName;

        await Task.WhenAll(cluster.Silos.Select(static silo => silo.KillAsync(Token)));
        await Task.WhenAll(cluster.Silos.Select(silo => silo.ReplaceAsync(image, Token)));
        await cluster.WaitUntilSettledAsync(Token);

        Assert.Equal(2, await cluster.Node.Store.IncrementAsync("visits", Token));
        await cluster.AssertGrainsLiveOnAsync("ana", "ben", "cy");
    }
}
