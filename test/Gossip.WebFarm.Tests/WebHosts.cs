using Gossip.Tests.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.WebFarm.Tests;

/// <summary>Web applications as the nodes of a <see cref="LocalCluster"/>, each on a free port of loopback.</summary>
internal static class WebHosts
{
    private static readonly string Key = GossipKeys.Generate();

    /// <summary>Starts an application whose node has a key, and joins the running nodes.</summary>
    public static async Task<WebApplication> AddWebAsync(this LocalCluster cluster, Action<WebApplicationBuilder> build, Action<WebApplication>? map = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddRouting();
        builder.Services.Configure<GossipOptions>(options =>
        {
            LocalCluster.SetDefaults(options);
            options.ClusterName = cluster.Name;
            options.EncryptionKeys.Add(Key);
            cluster.AddSeeds(options);
        });
        build(builder);

        var app = builder.Build();
        map?.Invoke(app);
        cluster.Adopt(app.Node(), app);
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    public static GossipNode Node(this WebApplication app) => app.Get<GossipNode>();

    public static T Get<T>(this WebApplication app)
        where T : notnull => app.Services.GetRequiredService<T>();

    public static Uri Url(this WebApplication app, string path = "/") => new(new Uri(app.Urls.Single()), path);
}
