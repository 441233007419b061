using Microsoft.Extensions.Hosting;
using Orleans.Bench.Peers;
using Orleans.Bench.Streams;
using Orleans.Configuration;
using Orleans.Streaming.NATS.Hosting;
using StackExchange.Redis;

namespace Orleans.Bench.Silos;

/// <summary>Builds an Orleans client for the cluster of a silo.</summary>
internal static class ClientHost
{
    public static IHost Build(SiloSettings silo)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.Configure<ClusterOptions>(options =>
            {
                options.ClusterId = silo.ClusterId;
                options.ServiceId = SiloHost.ServiceId;
            });
            if (silo.Redis is { } redis)
            {
                client.UseRedisClustering(options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis));
            }
            else
            {
                client.UseGossipClustering(options => Array.ForEach(silo.Seeds, options.Seeds.Add));
            }

            if (silo.Redis is null || silo.AddsGossip)
            {
                client.AddGossip(options => options.EncryptionKeys.Add(silo.Key!));
            }

            _ = silo.Streams switch
            {
                StreamKind.Gossip => client.AddGossipStreams(StreamRows.Provider),
                StreamKind.Memory => client.AddMemoryStreams(StreamRows.Provider),
                StreamKind.JetStream => client.AddNatsStreams(StreamRows.Provider, options => NatsCluster.Configure(options, silo.Nats!)),
                _ => client,
            };
        });
        return builder.Build();
    }
}
