using Gossip;
using Gossip.Tests.Transport;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tags of silos: seen by grains, used for placement, and for messages between silos.</summary>
[Real]
public sealed class RequireTagTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Grain_is_placed_only_on_silos_with_all_required_tags()
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.AwaitActiveAsync(3);
        var error = await Assert.ThrowsAnyAsync<OrleansException>(() => cluster.Client.GetGrain<IGpuGrain>(0).WhereAsync());
        Assert.Contains("compatible", error.Message, StringComparison.OrdinalIgnoreCase);

        await TagAsync(2, "GPU", "Archive");
        error = await Assert.ThrowsAnyAsync<OrleansException>(() => cluster.Client.GetGrain<IGpuGrain>(0).WhereAsync());
        Assert.Contains("has the tag 'gpu'. The known tags are 'GPU', 'Archive'", error.Message, StringComparison.Ordinal);

        await TagAsync(0, "gpu");
        await TagAsync(1, "eu");
        await AreAtAsync(0, key => cluster.Client.GetGrain<IGpuGrain>(key));
        await AreAtAsync(1, key => cluster.Client.GetGrain<IEuGrain>(key));
        await AreAtAsync(0, key => cluster.Client.GetGrain<IGpuGrain>(100 + key));
        await Assert.ThrowsAnyAsync<OrleansException>(() => cluster.Client.GetGrain<IEuGpuGrain>(0).WhereAsync());

        await TagAsync(2, "eu", "gpu");
        await AreAtAsync(2, key => cluster.Client.GetGrain<IEuGpuGrain>(key));

        async Task TagAsync(int index, params string[] tags)
        {
            var chosen = cluster.Test.Silos[index];
            await cluster.Service<GossipNode>(chosen).UpdateAsync(node => Array.ForEach(tags, tag => node.AddTag(tag)), Token);
            await Awaiting.UntilAsync(() => cluster.Test.Silos.All(silo => cluster.Service<GossipSilos>(silo).TagsOf(chosen.SiloAddress).IsSupersetOf(tags)));
        }

        async Task AreAtAsync(int index, Func<int, IPlacedGrain> grain)
        {
            for (var key = 1; key <= 20; key++)
            {
                Assert.Equal(cluster.Test.Silos[index].SiloAddress.ToParsableString(), await grain(key).WhereAsync());
            }
        }
    }

    [Fact]
    public async Task Grain_sends_to_all_silos_with_a_tag()
    {
        var heard = new List<string>();
        await using var cluster = await SiloCluster.StartAsync(3, configure: options =>
        {
            options.MessageTypes.Register<Refresh>(200);
            options.Tags.Add("cache");
        });
        await cluster.AwaitActiveAsync(3);
        foreach (var silo in cluster.Test.Silos)
        {
            cluster.Service<GossipMessaging>(silo).Handle<Refresh>((message, _, _) =>
            {
                lock (heard)
                {
                    heard.Add($"{silo.SiloAddress.ToParsableString()} {message.What}");
                }

                return ValueTask.CompletedTask;
            });
        }

        var others = cluster.Test.Silos.Select(silo => $"{silo.SiloAddress.ToParsableString()} prices").ToHashSet(StringComparer.Ordinal);
        var sender = await cluster.Client.GetGrain<ISenderGrain>(0).SendAsync("cache", "prices");
        others.Remove($"{sender} prices");
        await Awaiting.UntilAsync(() =>
        {
            lock (heard)
            {
                return heard.Count >= others.Count;
            }
        });
        Assert.Equal(others.Order(StringComparer.Ordinal), heard.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Tags_appear_in_the_silo_metadata_of_Orleans()
    {
        await using var cluster = await SiloCluster.StartAsync(2, static silo => silo.UseGossipTagsAsSiloMetadata("ssd"));
        await cluster.AwaitActiveAsync(2);
        var (first, second) = (cluster.Test.Silos[0], cluster.Test.Silos[1]);
        await Awaiting.UntilAsync(() =>
            cluster.Service<ISiloMetadataCache>(first).GetSiloMetadata(second.SiloAddress).Metadata.TryGetValue("tag:ssd", out var value) && value == "true");
        Assert.Contains("ssd", cluster.Service<GossipSilos>(first).TagsOf(second.SiloAddress));
        Assert.Contains(second.SiloAddress, cluster.Service<GossipSilos>(first).WithTag("ssd"));
    }
}

internal sealed record Refresh(string What);

public interface IPlacedGrain : IGrainWithIntegerKey
{
    Task<string> WhereAsync();
}

public interface IGpuGrain : IPlacedGrain;

public interface IEuGrain : IPlacedGrain;

public interface IEuGpuGrain : IPlacedGrain;

public abstract class PlacedGrain(ILocalSiloDetails silo) : Grain
{
    public Task<string> WhereAsync() => Task.FromResult(silo.SiloAddress.ToParsableString());
}

[RequireTag("gpu")]
public sealed class GpuGrain(ILocalSiloDetails silo) : PlacedGrain(silo), IGpuGrain;

[RequireTag("eu")]
public abstract class EuPlacedGrain(ILocalSiloDetails silo) : PlacedGrain(silo);

public sealed class EuGrain(ILocalSiloDetails silo) : EuPlacedGrain(silo), IEuGrain;

[RequireTag("gpu")]
public sealed class EuGpuGrain(ILocalSiloDetails silo) : EuPlacedGrain(silo), IEuGpuGrain;

public interface ISenderGrain : IGrainWithIntegerKey
{
    Task<string> SendAsync(string tag, string what);
}

public sealed class SenderGrain(GossipMessaging messages, ILocalSiloDetails silo) : Grain, ISenderGrain
{
    public async Task<string> SendAsync(string tag, string what)
    {
        await messages.SendAsync(Target.Tag(tag), new Refresh(what));
        return silo.SiloAddress.ToParsableString();
    }
}
