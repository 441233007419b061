using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.World;

/// <summary>What voters promise when they stop together or have <see cref="TableOptions.MinVoters"/>, and what that costs.</summary>
internal static class ThreeVoters
{
    public static Layout Machines { get; } = Copies.Three with { MinVoters = 3 };

    public static Layout StatefulSet { get; } = Pods.Of(5) with { Directories = Directories.All, IsNumbered = true, MinVoters = 3 };

    /// <summary>All nodes stop at some pace. Any two of them must then resume without an operator, and with every write.</summary>
    public static async Task ResumeWithAnyTwoAsync(Deployment cluster)
    {
        var world = cluster.World;
        double[] gaps = cluster.Layout.MinVoters > 1 ? [0, 0.1, 1, 3] : [0, 0, 0.1, 0.5];
        foreach (var gap in gaps)
        {
            await Task.WhenAll(cluster.Instances.Select(async (instance, index) =>
            {
                await world.PassAsync(index * gap);
                await StopInTimeAsync(cluster, instance, seconds: 5);
            }));
            var away = gap == 3 ? cluster[2] : world.Pick(cluster.Instances);
            away.IsWanted = false;
            await Task.WhenAll(cluster.Instances.Select(cluster.StartAsync));
            await Recovery.DemandWorkingAsync(cluster);
            await cluster.ScaleAsync(3);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>All nodes get their signal together. One of them has a service that writes for longer than the others' <c>StopTimeout</c>.</summary>
    public static async Task WriteWhileAllStopAsync(Deployment cluster)
    {
        foreach (var slow in cluster.Wanted)
        {
            slow.Process.Get<LastWriter>().Work = async () =>
            {
                await slow.Process.PassAsync(cluster.World.Pick(0.5, 4, 20));
                await DemandWriteAsync(cluster, slow);
            };
            await Task.WhenAll(cluster.Wanted.Select(async instance =>
            {
                await cluster.World.PassAsync(cluster.World.Between(0, 0.3));
                await StopInTimeAsync(cluster, instance, seconds: 25);
            }));
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>
    /// All nodes are deleted, but one first drains in a hook, which delays its signal. Its grains save during the drain. Those that are left when the drain
    /// reaches its time limit save after the signal.
    /// </summary>
    public static async Task DrainWhileAllStopAsync(Deployment cluster)
    {
        var world = cluster.World;
        foreach (var slow in cluster.Wanted)
        {
            var gap = world.Pick(0, 0.3, 3);
            var others = cluster.Wanted.FindAll(instance => instance != slow);
            SaveAtStop(cluster, slow);
            await Task.WhenAll([DrainAndStopAsync(slow), .. others.Select((other, index) => StopLaterAsync(other, index * gap))]);
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await Recovery.DemandWorkingAsync(cluster);
        }

        async Task DrainAndStopAsync(Instance slow)
        {
            await slow.Node.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Draining);
            await world.PassAsync(world.Pick(0.1, 5, 20));
            await DemandWriteAsync(cluster, slow);
            await slow.Node.SetMetadataAsync(SiloMetadata.CordonKey, world.Pick(SiloMetadata.Drained, SiloMetadata.Cordoned));
            await world.PassAsync(world.Pick(0.5, 4));
            await StopInTimeAsync(cluster, slow, seconds: 12);
        }

        async Task StopLaterAsync(Instance instance, double delay)
        {
            await world.PassAsync(delay);
            await StopInTimeAsync(cluster, instance, seconds: 30);
        }
    }

    /// <summary>A drain must delay no stop that leaves a majority. An old drain must delay no stop at all.</summary>
    public static async Task RollBesideDrainedAsync(Deployment cluster)
    {
        var drained = cluster[0];
        await drained.Node.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Draining);
        await RestartAsync(cluster[1]);
        await drained.Node.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Drained);
        await RestartAsync(cluster[2]);
        await cluster.ScaleAsync(2);
        await cluster.World.PassAsync(40);
        await RestartAsync(cluster[1]);
        await RestartAsync(cluster[1]); // this process has not seen the drain
        await cluster.ScaleAsync(3);

        async Task RestartAsync(Instance instance)
        {
            await StopInTimeAsync(cluster, instance, seconds: 3);
            await cluster.StartAsync(instance);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>A drain that never ends must not keep the other voters beyond the timeout of their hosts.</summary>
    public static async Task StopBesideEndlessDrainAsync(Deployment cluster)
    {
        await cluster[0].Node.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Draining);
        await Task.WhenAll(cluster.Wanted.Skip(1).Select(instance => StopInTimeAsync(cluster, instance, seconds: 31)));
        await cluster.ScaleAsync(3);
    }

    /// <summary>A cordon is no drain, also after a drain that was called off. It must delay no stop.</summary>
    public static async Task StopBesideCordonAsync(Deployment cluster)
    {
        var silo = cluster[0].Node;
        await CordonAndStopOthersAsync();
        await silo.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Draining);
        await cluster.World.PassAsync(1);
        await silo.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Drained);
        await cluster.World.PassAsync(1);
        await silo.DeleteMetadataAsync(SiloMetadata.CordonKey);
        await cluster.World.PassAsync(1);
        await CordonAndStopOthersAsync();

        async Task CordonAndStopOthersAsync()
        {
            await silo.SetMetadataAsync(SiloMetadata.CordonKey, SiloMetadata.Cordoned);
            await cluster.World.PassAsync(1);
            await Task.WhenAll(cluster.Wanted.Skip(1).Select(instance => StopInTimeAsync(cluster, instance, seconds: 5)));
            await cluster.ScaleAsync(3);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    /// <summary>One voter has stopped, and the other two cannot reach each other. A recovery would split the cluster, and the advice must say so.</summary>
    public static async Task AdviseInPartitionAsync(Deployment cluster)
    {
        await cluster.ScaleAsync(2);
        var cut = cluster.CutOffAsync([cluster[0]], seconds: 30);
        await cluster.World.PassAsync(15);
        foreach (var instance in cluster.Wanted)
        {
            var advice = (await instance.Node.GetTableStatusAsync()).Diagnosis;
            if (!advice.Contains("fix the network: a recovery would split the cluster", StringComparison.Ordinal))
            {
                throw new ViolationException("progress", $"{instance} does not warn of a split: {advice}");
            }
        }

        await cut;
        await cluster.ScaleAsync(3);
    }

    /// <summary>A StatefulSet is scaled to zero, and then to three. The votes must have gone to the lowest numbers.</summary>
    public static async Task ShrinkThroughZeroAsync(Deployment cluster)
    {
        await cluster.RollAsync(surges: false);
        await Task.WhenAll(cluster.Wanted.Select(instance => StopInTimeAsync(cluster, instance, seconds: 8)));
        await cluster.ScaleAsync(3);
    }

    /// <summary>Follows the manual to one node, which warns of its single copy, and grows again.</summary>
    public static async Task ScaleToOneAsync(Deployment cluster)
    {
        await cluster.ScaleAsync(2);
        await cluster.World.PassAsync(70);
        cluster.Registers.OnOperator();
        await cluster[0].Node.RemoveVoterAsync(cluster[2].Node.Id);
        await cluster.ScaleAsync(1);
        await Recovery.DemandWorkingAsync(cluster);
        var health = await cluster[0].Process.CheckHealthAsync();
        if (health.Status != HealthStatus.Degraded || !health.Description!.Contains("Table.MinVoters", StringComparison.Ordinal))
        {
            throw new ViolationException("advice", $"the only voter is {health.Status}: {health.Description}");
        }

        await cluster.ScaleAsync(3);
    }

    /// <summary>A voter loses its disk, and the two others run without their volumes for a while. It must get its vote back, even as the coordinator.</summary>
    public static async Task ReplaceBesideUnmountedAsync(Deployment cluster)
    {
        var world = cluster.World;
        foreach (var replaced in cluster.Wanted)
        {
            var others = cluster.Wanted.FindAll(instance => instance != replaced);
            var volumes = others.ConvertAll(static instance => instance.Disk);
            await cluster.CrashAsync(others[0]);
            await cluster.CrashAndStartAsync([replaced], isReplaced: true);
            await world.PassAsync(2);
            foreach (var other in others)
            {
                await RestartAsync(other, world.CreateDisk());
            }

            await RestartAsync(others[0], volumes[0]);
            await RestartAsync(others[1], volumes[1]);
            await Recovery.DemandWorkingAsync(cluster);
        }

        async Task RestartAsync(Instance instance, SimulatedDisk? disk)
        {
            await cluster.CrashAsync(instance);
            instance.Disk = disk;
            await cluster.StartAsync(instance);
            await world.PassAsync(10);
        }
    }

    public static void AddLastWriter(IServiceCollection services) =>
        services.AddSingleton<LastWriter>().AddHostedService(static provider => provider.GetRequiredService<LastWriter>());

    public static void SaveAtStop(Deployment cluster, Instance instance) => WorkAtStop(instance, () => DemandWriteAsync(cluster, instance));

    public static void WorkAtStop(Instance instance, Func<Task> work) => instance.Process.Get<LastWriter>().Work = work;

    public static async Task StopInTimeAsync(Deployment cluster, Instance instance, double seconds)
    {
        var begun = cluster.World.Time.Now;
        await cluster.StopAsync(instance);
        if (cluster.World.Time.Now - begun > TimeSpan.FromSeconds(seconds))
        {
            throw new ViolationException("progress", $"{instance} took {cluster.World.Time.Now - begun} to stop");
        }
    }

    private static async Task DemandWriteAsync(Deployment cluster, Instance instance)
    {
        try
        {
            await instance.Node.Store.IncrementAsync("saved");
        }
        catch (GossipException e)
        {
            cluster.World.Fail(new ViolationException("saves", $"{instance} cannot save while all nodes stop: {e.Message}"));
        }
    }

    /// <summary>Stands for grains that save their state when they deactivate.</summary>
    private sealed class LastWriter : IHostedService
    {
        public Func<Task> Work { get; set; } = static () => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Work();
    }
}
