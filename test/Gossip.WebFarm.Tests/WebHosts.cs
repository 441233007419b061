using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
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
        builder.Logging.ClearProviders().AddProvider(new TestLog());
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

    public static async Task<HealthStatus> HealthAsync(this WebApplication app, string check) =>
        (await app.Get<HealthCheckService>().CheckHealthAsync(each => each.Name == check, TestContext.Current.CancellationToken)).Entries[check].Status;

    /// <summary>Adds up the metrics of one part while something runs, and then reads its gauges. Each metric must be on the part's page of the docs.</summary>
    public static async Task<IReadOnlyDictionary<string, long>> MeasureAsync(this WebApplication app, string prefix, string page, Func<Task>? during = null)
    {
        ConcurrentDictionary<string, long> sums = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == app.Get<IMeterFactory>() && instrument.Name.StartsWith(prefix, StringComparison.Ordinal))
            {
                Assert.Contains($"`{instrument.Name}`", RepositoryFile.Read("docs", "web", page), StringComparison.Ordinal);
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => sums.AddOrUpdate(instrument.Name[prefix.Length..], value, (_, sum) => sum + value));
        listener.Start();
        await (during?.Invoke() ?? Task.CompletedTask);
        listener.RecordObservableInstruments();
        return sums;
    }

    public static Uri Url(this WebApplication app, string path = "/") => new(new Uri(app.Urls.Single()), path);
}
