using System.Reflection;
using Gossip.Hosting;
using Gossip.Tests.Node;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.WebFarm.Tests;

[Real]
public sealed class TestHostIsolationTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("site/data", false)]
    [InlineData("site-data", true)]
    public async Task Test_server_stays_alone_and_writes_only_outside_the_project(string directory, bool isWritten)
    {
        await using var cluster = new LocalCluster();
        var root = Directory.CreateDirectory(cluster.DirectoryOf("site")).FullName;
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = root });
        builder.AddGossip(
            options => (options.ClusterName, options.Table) = (cluster.Name, new TableOptions { DataDirectory = cluster.DirectoryOf(directory) }));
        builder.Services.AddDataProtection().PersistKeysToGossip();
        builder.Services.AddSingleton<TestServer>();
        using var host = builder.Build();
        Assert.Equal(LocalCluster.AnyPort, host.Services.GetRequiredService<GossipNode>().Options.BindAddress);

        await host.StartAsync(Token);
        var protector = host.Services.GetDataProtector("test");
        Assert.Equal("cookie", protector.Unprotect(protector.Protect("cookie")));
        await host.StopAsync(Token);

        Assert.Equal(isWritten, Directory.Exists(cluster.DirectoryOf(directory)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Factory_is_recognised_with_either_server(bool usesKestrel)
    {
        await using var factory = new SiteFactory();
        if (usesKestrel)
        {
            factory.UseKestrel();
        }

        factory.StartServer();

        Assert.True(factory.Services.GetRequiredService<GossipNode>().Options is { IsIsolated: true, IgnoresDataDirectory: true });
    }

    [Theory]
    [InlineData("Gossip.WebFarm.Tests")]
    [InlineData("Shop")]
    public void Program_that_only_loads_the_factory_is_no_test(string application) =>
        Assert.False(TestHostIsolation.IsTemporary(new ServiceCollection(), typeof(SiteFactory).Assembly.GetName(), application));

    [Theory]
    [InlineData("GetDocument.Insider", true)]
    [InlineData("Shop", false)]
    public void OpenApi_generator_is_recognised(string program, bool expected) =>
        Assert.Equal(expected, TestHostIsolation.IsTemporary(new ServiceCollection(), new AssemblyName(program)));

    [Fact]
    public void Configured_seeds_stay_and_a_relative_directory_is_ignored()
    {
        var options = new GossipOptions { Seeds = { LocalCluster.NewAddress() }, Table = new TableOptions { DataDirectory = "data" } };

        TestHostIsolation.Isolate(options, environment: null, NullLogger.Instance);

        Assert.True(options is { IsIsolated: false, BindAddress: null, IgnoresDataDirectory: true });
    }

    private sealed class SiteFactory : WebApplicationFactory<App.Site>
    {
        protected override void ConfigureWebHost(IWebHostBuilder builder) => builder.UseUrls("http://127.0.0.1:0");
    }
}
