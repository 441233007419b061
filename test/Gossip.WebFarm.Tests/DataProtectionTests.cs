using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.DataProtection;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.WebFarm.Tests;

[Real]
public sealed class DataProtectionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    public async Task Instances_that_start_together_create_one_key()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        string[] addresses = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
        var apps = await Task.WhenAll(addresses.Select((address, i) => Task.Run(() => StartAsync(cluster, $"{i}", options =>
        {
            (options.BindAddress, options.Table!.InitialNodes) = (address, addresses.Length);
            Array.ForEach(addresses, options.Seeds.Add);
        }))));

        var cookies = apps.Select(static app => Protector(app).Protect("ann")).ToList();
        Assert.Single(await apps[0].Node().Store.ListAsync("data-protection/", Token));
        Assert.All(apps, app => Assert.All(cookies, cookie => Assert.Equal("ann", Protector(app).Unprotect(cookie))));
        var sums = await Task.WhenAll(apps.Select(static app => app.MeasureAsync("gossip.data_protection.", "data-protection.md")));
        Assert.Equal((3, 1), (sums.Sum(static sum => sum["keys"]), sums.Sum(static sum => sum["created"])));
    }

    [Fact]
    public async Task Without_a_majority_cookies_go_on_and_the_health_check_is_degraded_until_it_is_back()
    {
        const string Check = "gossip-data-protection";
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var voter = await StartAsync(cluster, "voter");
        var cookie = Protector(voter).Protect([7]);
        var other = await StartAsync(cluster, "other", static options => (options.Table!.Votes, options.Table.OperationTimeout) = (false, TimeSpan.FromSeconds(2)));
        await Awaiting.UntilAsync(() => Record.Exception(() => Protector(other).Unprotect(cookie)) is null);

        await voter.StopAsync(Token);
        ((ClusterKeyManager)other.Get<IKeyManager>()).OnChanged(); // the renewal that the next call begins fails while the unknown key is looked for
        Assert.Equal([7], Protector(other).Unprotect(cookie));
        byte[] ofUnknownKey = [.. cookie[..4], .. Guid.NewGuid().ToByteArray(), .. cookie[20..]];
        Assert.Throws<CryptographicException>(() => Protector(other).Unprotect(ofUnknownKey));
        Assert.Equal([7], Protector(other).Unprotect(cookie));
        Assert.Equal([8], Protector(other).Unprotect(Protector(other).Protect([8])));
        Assert.Equal(HealthStatus.Degraded, await other.HealthAsync(Check));

        await StartAsync(cluster, "voter");
        await Awaiting.UntilAsync(async () => await other.HealthAsync(Check) == HealthStatus.Healthy);
    }

    [Fact]
    public async Task New_key_is_accepted_everywhere_at_once_and_a_revocation_spreads()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var (first, second) = (await StartAsync(cluster, "1"), await StartAsync(cluster, "2"));
        var watcher = second.Services.GetServices<Microsoft.Extensions.Hosting.IHostedService>().OfType<DataProtection.KeyWatcher>().Single();
        var old = Protector(second).Protect("old");
        first.Get<IKeyManager>().RevokeAllKeys(DateTimeOffset.UtcNow, "stolen");
        await Awaiting.UntilAsync(() => Record.Exception(() => Protector(second).Unprotect(old)) is CryptographicException);

        await watcher.StopAsync(Token); // so that only the lookup can find the next key
        var key = first.Get<IKeyManager>().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(10));
        byte[] cookie = [];
        await Awaiting.UntilAsync(() => new Guid((cookie = Protector(first).Protect([7])).AsSpan(4, 16)) == key.KeyId);
        Assert.Equal([7], Protector(second).Unprotect(cookie));

        cookie[4] ^= 1;
        Assert.Throws<CryptographicException>(() => Protector(second).Unprotect(cookie));
    }

    [Fact]
    public async Task Encrypted_keys_outlast_a_restart_and_can_be_deleted()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        using var rsa = RSA.Create(2048);
        using var certificate = new CertificateRequest("CN=keys", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var before = await StartAsync(cluster, "1", certificate: certificate);
        var cookie = Protector(before).Protect("ann");
        Assert.DoesNotContain("masterKey", (await before.Node().Store.ListAsync("data-protection/", Token)).Single().ReadText(), StringComparison.Ordinal);
        await before.StopAsync(Token);

        var after = await StartAsync(cluster, "1", certificate: certificate);
        Assert.Equal("ann", Protector(after).Unprotect(cookie));
        var keys = (IDeletableKeyManager)after.Get<IKeyManager>();
        var spare = keys.CreateNewKey(DateTimeOffset.UtcNow.AddDays(20), DateTimeOffset.UtcNow.AddDays(30));
        Assert.True(keys.DeleteKeys(key => key.KeyId == spare.KeyId));
        Assert.Single(keys.GetAllKeys());
    }

    [Fact]
    public async Task Host_without_a_data_directory_starts_only_if_the_loss_is_accepted()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var error = await Assert.ThrowsAsync<OptionsValidationException>(
            () => cluster.AddWebAsync(static builder => builder.Services.AddDataProtection().PersistKeysToGossip()));
        Assert.Contains("Gossip:Table:DataDirectory", error.Message, StringComparison.Ordinal);

        var app = await cluster.AddWebAsync(static builder => builder.Services.AddDataProtection().PersistKeysToGossip(acceptLoss: true));
        Assert.Equal("ann", Protector(app).Unprotect(Protector(app).Protect("ann")));
    }

    private static IDataProtector Protector(WebApplication app) => app.Services.GetDataProtector("cookies");

    private static Task<WebApplication> StartAsync(LocalCluster cluster, string name, Action<GossipOptions>? configure = null, X509Certificate2? certificate = null) =>
        cluster.AddWebAsync(builder =>
        {
            var keys = builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToGossip();
            _ = certificate is null ? keys : keys.ProtectKeysWithCertificate(certificate);
            builder.Services.Configure<GossipOptions>(options =>
            {
                (options.NodeId, options.Table) = (name, new TableOptions { DataDirectory = cluster.DirectoryOf(name), OperationTimeout = TimeSpan.FromMinutes(1) });
                configure?.Invoke(options);
            });
        });
}
