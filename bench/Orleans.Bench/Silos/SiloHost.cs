using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Orleans.Bench.Messages;
using Orleans.Bench.Peers;
using Orleans.Bench.Streams;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;
using Orleans.Streaming.NATS.Hosting;
using StackExchange.Redis;

namespace Orleans.Bench.Silos;

/// <summary>Runs one silo. As a process, it ends when its standard input ends, and so with its parent.</summary>
internal static class SiloHost
{
    public const string ServiceId = "bench";

    /// <summary>The time for an orderly stop. After it, the process ends all the same.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(20);

    public static async Task<int> RunAsync(string json)
    {
        var settings = JsonSerializer.Deserialize<SiloSettings>(json)!;
        using var meters = settings.Key is null ? null : Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build();
        using var host = Build(settings, logs: !settings.IsQuiet);
        using var ended = new CancellationTokenSource();
        var commands = new TaskCompletionSource<SiloCommands>(TaskCreationOptions.RunContinuationsAsynchronously);
        var serving = Task.Factory.StartNew(() => Serve(commands.Task, ended), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await host.StartAsync(ended.Token);
        commands.SetResult(ActivatorUtilities.CreateInstance<SiloCommands>(host.Services));
        await serving;
        await host.StopAsync();
        return 0;
    }

    /// <summary>Builds a silo.</summary>
    /// <param name="settings">The settings of the silo.</param>
    /// <param name="logs">Whether warnings are written to standard error.</param>
    public static IHost Build(SiloSettings settings, bool logs)
    {
        var builder = Prepare(settings, logs, silo =>
        {
            silo.Configure<ClusterMembershipOptions>(options => options.NumMissedProbesLimit = settings.MissedProbes ?? options.NumMissedProbesLimit);
            silo.Configure<ClusterMembershipOptions>(options => options.EnableConnectionLivenessCheck = !settings.IgnoresConnections);
            silo.AddGrainService<PriceService>();
            _ = settings.Redis is { } redis ? UseRedis(silo, redis) : UseGossip(silo, settings);
            if (settings.AddsGossip)
            {
                silo.AddGossip(options =>
                {
                    options.EncryptionKeys.Add(settings.Key!);
                    Array.ForEach(settings.Tags, tag => options.Tags.Add(tag));
                });
            }

            if (settings.DeathVotesAfter is { } silence)
            {
                silo.Configure<GossipClusteringOptions>(options => options.DeathVotes = DeathVotes.AfterSilence(silence));
            }

            if (settings.GrainConnections is { } level)
            {
                silo.Configure<GossipClusteringOptions>(options => options.GrainConnections = level);
            }

            ConfigureGrains(silo, settings);
            if (settings.Certificate is { } certificate)
            {
                SiloTls.Use(silo, certificate);
            }
        });

        // Added after Orleans, so that it starts when the silo is running.
        builder.Services.AddSingleton(settings).AddSingleton<Comparison.Bystanders>();
        builder.Services.AddSingleton<DeathWatch>().AddHostedService(static services => services.GetRequiredService<DeathWatch>());
        return builder.Build();
    }

    /// <summary>
    /// Builds a silo of Orleans' development cluster. Its table is in the memory of the first silo: no table is faster, and it is lost with
    /// that silo.
    /// </summary>
    public static IHost BuildForDevelopment(SiloSettings settings, int primaryPort) =>
        Prepare(settings, logs: false, silo => silo.UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, primaryPort))).Build();

    private static void ConfigureGrains(ISiloBuilder silo, SiloSettings settings)
    {
        silo.Services.PostConfigure<GrainTypeOptions>(
            options => options.Classes.RemoveWhere(type => settings.MissingClasses.Contains(type.Name, StringComparer.Ordinal)));
        if (settings.AddsPlacement)
        {
            silo.AddGossipPlacement(options =>
            {
                options.DrainOnStop = true;
                options.ShouldMigrate = settings.Migrates ? static _ => true : null;
            });
        }

        _ = settings.Streams switch
        {
            StreamKind.Gossip => silo.AddGossipStreams(StreamRows.Provider),
            StreamKind.Memory => silo.AddMemoryStreams(StreamRows.Provider).AddGossipGrainStorage("PubSubStore"),
            StreamKind.JetStream => silo.AddGossipGrainStorage("PubSubStore")
                .AddNatsStreams(StreamRows.Provider, options => NatsCluster.Configure(options, settings.Nats!)),
            _ => silo,
        };
        if (settings.Peers is { } peers)
        {
            Features.FeatureCalls.AddTo(silo, peers);
        }

        if (settings.Filters != CallFilters.None)
        {
            silo.AddIncomingGrainCallFilter(static call => RequestContext.Get("user") is "banned" ? throw new UnauthorizedAccessException() : call.Invoke());
        }

        if (settings.Filters == CallFilters.Both)
        {
            silo.AddOutgoingGrainCallFilter(static call =>
            {
                RequestContext.Set("user", "customer-0815");
                return call.Invoke();
            });
        }

        if (settings.Storage is { } storage)
        {
            silo.AddRedisGrainStorageAsDefault(options => options.ConfigurationOptions = ConfigurationOptions.Parse(storage));
        }

        if (settings.UsesDistributedDirectory)
        {
#pragma warning disable ORLEANSEXP003 // Orleans calls this directory experimental
            silo.AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP003
        }
    }

    private static ISiloBuilder UseRedis(ISiloBuilder silo, string address) =>
        silo.UseRedisClustering(options => options.ConfigurationOptions = ConfigurationOptions.Parse(address));

    private static ISiloBuilder UseGossip(ISiloBuilder silo, SiloSettings settings) => silo.AddGossipHandler<PriceHandler>().AddGossipHandler<NoteHandler>().UseGossipClustering(options =>
    {
        options.BindAddress = settings.Address;
        options.Table!.DataDirectory = settings.DataDirectory;
        options.Table.AcceptLoss = settings.AcceptsLoss;
        options.Table.Founding = global::Gossip.TableFounding.Seeds;
        options.Tags.Add(PriceSender.Tag);
        Array.ForEach(settings.Seeds, options.Seeds.Add);
        if (settings.Key is { } key)
        {
            options.EncryptionKeys.Add(key);
        }
        else
        {
            options.AllowPlaintext = settings.Network is not null; // one of its own, which no other machine reaches
        }
    });

    private static HostApplicationBuilder Prepare(SiloSettings settings, bool logs, Action<ISiloBuilder> cluster)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        if (logs)
        {
            builder.Logging.AddConsole(static options => options.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.Warning);
        }

        builder.UseOrleans(silo => cluster(silo
            .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (settings.ClusterId, ServiceId))
            .Configure<SiloOptions>(options => options.SiloName = settings.Name)
            .ConfigureEndpoints(IPEndPoint.Parse(settings.Address).Address, settings.SiloPort, settings.GatewayPort)));
        return builder;
    }

    /// <summary>Reads standard input from the beginning, so that a silo also notices the end of its parent while it is starting.</summary>
    /// <remarks>Even an asynchronous read of the console blocks a thread, which must not be one of the pool.</remarks>
    private static void Serve(Task<SiloCommands> commands, CancellationTokenSource ended)
    {
        const int Stuck = 1;
        using var input = new StreamReader(Console.OpenStandardInput());
        while (input.ReadLine() is { } line)
        {
            _ = Task.Run(() => AnswerAsync(commands, JsonSerializer.Deserialize<Command>(line)!));
        }

        _ = Task.Delay(StopPatience).ContinueWith(static _ => Environment.Exit(Stuck), TaskScheduler.Default);
        ended.Cancel();
    }

    private static async Task AnswerAsync(Task<SiloCommands> commands, Command command)
    {
        var answer = await (await commands).AnswerAsync(command);
        Console.Out.WriteLine(JsonSerializer.Serialize(answer));
    }
}
