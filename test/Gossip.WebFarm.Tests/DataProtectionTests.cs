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
using Microsoft.Extensions.Hosting;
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
        Assert.Single(await apps[0].Node().Store.Unrestricted.ListAsync("data-protection/", Token));
        Assert.All(apps, app => Assert.All(cookies, cookie => Assert.Equal("ann", Protector(app).Unprotect(cookie))));
        var sums = await Task.WhenAll(apps.Select(static app => app.MeasureAsync("gossip.data_protection.", "web-farm.md")));
        Assert.Equal((3, 1), (sums.Sum(static sum => sum["keys"]), sums.Sum(static sum => sum["created"])));
    }

    [Fact]
    public async Task Without_a_majority_cookies_go_on_and_the_health_check_is_degraded_until_it_is_back()
    {
        const string Check = "gossip-data-protection";
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var voter = await StartAsync(cluster, "voter");
        var cookie = Protector(voter).Protect([7]);
        var other =
            await StartAsync(cluster, "other", static options => (options.Table!.Votes, options.Table.OperationTimeout) = (false, TimeSpan.FromSeconds(2)));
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
        var watcher = second.Services.GetServices<IHostedService>().OfType<KeyWatcher>().Single();
        var old = Protector(second).Protect("old");
        first.Get<IKeyManager>().RevokeAllKeys(DateTimeOffset.UtcNow, "stolen");
        await Awaiting.UntilAsync(() => Record.Exception(() => Protector(second).Unprotect(old)) is CryptographicException);

        // ASP.NET Core replaces the revoked key in the background, and protects with the latest key. So the test's key must come after that one.
        await Awaiting.UntilAsync(() => ProtectsWithValidKey(first) && ProtectsWithValidKey(second));

        await watcher.StopAsync(Token); // so that only the lookup can find the next key
        var key = first.Get<IKeyManager>().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(10));
        byte[] cookie = [];
        await Awaiting.UntilAsync(() => new Guid((cookie = Protector(first).Protect([7])).AsSpan(4, 16)) == key.KeyId);
        Assert.Equal([7], Protector(second).Unprotect(cookie));

        cookie[4] ^= 1;
        Assert.Throws<CryptographicException>(() => Protector(second).Unprotect(cookie));

        static bool ProtectsWithValidKey(WebApplication app)
        {
            var used = new Guid(Protector(app).Protect([7]).AsSpan(4, 16));
            return app.Get<IKeyManager>().GetAllKeys().Any(each => each.KeyId == used && !each.IsRevoked);
        }
    }

    [Fact]
    public async Task Encrypted_keys_outlast_a_restart_and_can_be_deleted()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        using var certificate = Certificate();
        var before = await StartAsync(cluster, "1", certificate: certificate);
        var cookie = Protector(before).Protect("ann");
        var stored = await before.Node().Store.Unrestricted.ListAsync("data-protection/", Token);
        Assert.DoesNotContain("masterKey", stored.Single().ReadText(), StringComparison.Ordinal);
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

        var app = await cluster.AddWebAsync(static builder => builder.Services.AddDataProtection().PersistKeysToGossip().AcceptLoss());
        Assert.Equal("ann", Protector(app).Unprotect(Protector(app).Protect("ann")));
    }

    [Theory]
    [InlineData(90)]
    [InlineData(1)] // the next key is due, and cannot be created
    public async Task New_instance_without_a_majority_gets_the_keys_of_a_running_one(int daysLeft)
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var voter = await cluster.AddWebAsync(
            static builder => Shop(builder.Services).DisableAutomaticKeyGeneration().PersistKeysToGossip().AcceptLoss());
        voter.Get<IKeyManager>().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(daysLeft));
        var survivor = await cluster.AddWebAsync(static builder => Shop(builder.Services).DisableAutomaticKeyGeneration().PersistKeysToGossip()
            .Services.Configure<GossipOptions>(static options => options.Table = new TableOptions { Votes = false }));
        var cookie = Protector(survivor).Protect("ann");
        await voter.StopAsync(Token);

        var next = await StartAsync(cluster, "next", static options => options.Table!.Votes = false);
        Assert.Equal("ann", Protector(next).Unprotect(cookie));
        Assert.Equal("bob", Protector(survivor).Unprotect(Protector(next).Protect("bob")));
        Assert.Equal(HealthStatus.Degraded, await next.HealthAsync("gossip-data-protection"));
        Assert.NotEqual(HealthStatus.Unhealthy, await next.HealthAsync("gossip"));
    }

    [Fact]
    public async Task Emptied_store_gets_its_keys_back_but_not_the_deleted_ones()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var app = await StartAsync(cluster, "1");
        var (store, keys, used) = (app.Get<GossipStore>().Unrestricted, app.Get<IKeyManager>(), KeyOf(app));
        var spare = keys.CreateNewKey(DateTimeOffset.UtcNow.AddDays(20), DateTimeOffset.UtcNow.AddDays(30));
        Assert.True(await store.DeleteAsync($"data-protection/key-{spare.KeyId}", Token));
        await Awaiting.UntilAsync(() => keys.GetAllKeys().Count == 1);

        var all = (await store.ListAsync("", Token)).ToList();
        await store.CommitAsync(changes => all.ForEach(entry => changes.Delete(entry.Key)), Token);
        await Awaiting.UntilAsync(async () => await store.GetAsync($"data-protection/key-{used}", Token) is not null);
        Assert.Single(await store.ListAsync("data-protection/", Token));
    }

    [Fact]
    public async Task Keys_work_before_the_host_starts_and_in_an_earlier_service()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var cookie = "";
        var app = await cluster.AddWebAsync(
            static builder => Shop(builder.Services.AddHostedService<CreatesKeys>()).PersistKeysToGossip().AcceptLoss(),
            built => cookie = Protector(built).Protect("ann"));
        await app.StopAsync(Token);
        Assert.Equal("ann", Protector(app).Unprotect(cookie));
        Assert.Equal(3, app.Get<IKeyManager>().GetAllKeys().Count);
    }

    [Fact]
    public async Task Named_applications_have_their_own_keys()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var shop = await StartAsync(cluster, "1", static options => options.ApplicationName = "shop");
        var blog = await StartAsync(cluster, "2", static options => options.ApplicationName = "blog");
        var cookie = Protector(shop).Protect("ann");
        Assert.Throws<CryptographicException>(() => Protector(blog).Unprotect(cookie));
        blog.Get<IKeyManager>().RevokeAllKeys(DateTimeOffset.UtcNow);
        Assert.False(Assert.Single(shop.Get<IKeyManager>().GetAllKeys()).IsRevoked);
    }

    [Fact]
    public async Task Giving_a_name_signs_no_user_out()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var unnamed = await StartAsync(cluster, "1");
        var named = await StartAsync(cluster, "2", static options => options.ApplicationName = "shop");
        Assert.Equal("ann", Protector(named).Unprotect(Protector(unnamed).Protect("ann")));
        Assert.Equal("bob", Protector(unnamed).Unprotect(Protector(named).Protect("bob")));
    }

    [Fact]
    public async Task Unnamed_applications_share_a_key_only_if_they_encrypt_alike()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        using X509Certificate2 one = Certificate(), other = Certificate();
        var (plain, shop) = (await StartAsync(cluster, "1"), await StartAsync(cluster, "2", certificate: one));
        var (staff, secondShop) = (await StartAsync(cluster, "3", certificate: other), await StartAsync(cluster, "4", certificate: one));
        Assert.Distinct(new[] { KeyOf(plain), KeyOf(shop), KeyOf(staff) });
        Assert.Equal(KeyOf(shop), KeyOf(secondShop));
        Assert.Equal("ann", Protector(shop).Unprotect(Protector(plain).Protect("ann")));
        Assert.Equal(3, (await plain.Node().Store.Unrestricted.ListAsync("data-protection/", Token)).Count);
    }

    [Fact]
    public async Task Move_from_a_folder_signs_no_user_out_at_any_step()
    {
        await using var cluster = new LocalCluster { StopsAtOnce = true };
        var folder = new DirectoryInfo(cluster.DirectoryOf("keys"));
        await using var old = Shop(new ServiceCollection()).PersistKeysToFileSystem(folder).Services.BuildServiceProvider();
        var (oldKeys, cookie) = (old.GetRequiredService<IKeyManager>(), old.GetDataProtector("cookies").Protect("ann"));
        var both = await cluster.AddWebAsync(builder => Shop(builder.Services).PersistKeysToFileSystem(folder).PersistKeysToGossip().AcceptLoss());
        Assert.Equal("ann", Protector(both).Unprotect(cookie));
        Assert.Equal("bob", old.GetDataProtector("cookies").Unprotect(Protector(both).Protect("bob")));

        var next = both.Get<IKeyManager>().CreateNewKey(DateTimeOffset.UtcNow.AddDays(20), DateTimeOffset.UtcNow.AddDays(30));
        Assert.Contains(oldKeys.GetAllKeys(), key => key.KeyId == next.KeyId);
        oldKeys.RevokeKey(next.KeyId);
        both.Services.GetServices<IHostedService>().OfType<KeyWatcher>().Single().Import();

        var moved = await StartAsync(cluster, "moved", static options => options.Table!.Votes = false);
        Assert.Equal("ann", Protector(moved).Unprotect(cookie));
        await Awaiting.UntilAsync(() => moved.Get<IKeyManager>().GetAllKeys().Any(key => key.KeyId == next.KeyId && key.IsRevoked));
    }

    private static IDataProtectionBuilder Shop(IServiceCollection services) => services.AddDataProtection().SetApplicationName("shop");

    private static Guid KeyOf(WebApplication app) => new(Protector(app).Protect([7]).AsSpan(4, 16));

    private static X509Certificate2 Certificate()
    {
        using var rsa = RSA.Create(2048);
        return new CertificateRequest("CN=keys", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private static IDataProtector Protector(WebApplication app) => app.Services.GetDataProtector("cookies");

    private static Task<WebApplication> StartAsync(
        LocalCluster cluster, string name, Action<GossipOptions>? configure = null, X509Certificate2? certificate = null) =>
        cluster.AddWebAsync(builder =>
        {
            var keys = Shop(builder.Services).PersistKeysToGossip();
            _ = certificate is null ? keys : keys.ProtectKeysWithCertificate(certificate);
            builder.Services.Configure<GossipOptions>(options =>
            {
                (options.NodeId, options.Table) =
                    (name, new TableOptions { DataDirectory = cluster.DirectoryOf(name), OperationTimeout = TimeSpan.FromMinutes(1) });
                configure?.Invoke(options);
            });
        });

    private sealed class CreatesKeys(IKeyManager keys) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            Task.FromResult(keys.CreateNewKey(DateTimeOffset.UtcNow.AddDays(20), DateTimeOffset.UtcNow.AddDays(30)));

        public Task StopAsync(CancellationToken cancellationToken) => StartAsync(cancellationToken);
    }
}
