using Gossip.Paxos;

namespace Gossip.World;

/// <summary>Two processes with one identity: copied machines, a NodeId that is set twice, and a volume that moves, which only looks so.</summary>
internal static class Copies
{
    /// <summary>The seconds within which a copy must fail, if it reaches its original.</summary>
    private const double Refusing = 3;

    public static Layout Three => new(3, Seeds: 3, Directories.All);

    /// <summary>The platform starts the copy again and again, also while the original restarts.</summary>
    public static async Task CopyRunningAsync(Deployment cluster)
    {
        var original = cluster[2];
        var copy = cluster.Copy(original);
        await DemandRefusedAsync(cluster, cluster.StartTwin(copy), copy.Disk!.Folder);
        await DemandVoteAsync(cluster, original);

        await cluster.StopAsync(original);
        await DemandRefusedAsync(cluster, cluster.StartTwin(copy), copy.Disk.Folder);
        await cluster.StartAsync(original);
        await DemandVoteAsync(cluster, original);
    }

    /// <summary>A copy starts behind a cut. When the cut ends, the copy must stop, and its original must stay a member.</summary>
    public static async Task StartBehindCutAsync(Deployment cluster)
    {
        var original = cluster[2];
        var process = original.Node.Instance;
        var copy = cluster.Copy(original);
        var cut = cluster.CutOffAsync([copy], 20);
        cluster.StartTwin(copy);
        await cut;

        var isReplaced = await cluster.World.UntilAsync(90, () => cluster.Wanted.Exists(member => member.Node.View.Find(process.Id)?.Instance != process));
        Demand(!isReplaced, $"{copy} has replaced {original}");
        Demand(copy.Node is { State: GossipNodeState.Stopped, FatalError: TableStoreException }, $"{copy} still runs");
        await cluster.CrashAsync(copy);
        await DemandVoteAsync(cluster, original);
    }

    /// <summary>Nothing tells such a copy from a volume that has moved. It takes the place, and the original is then the one that must not start.</summary>
    public static async Task StartWhileOriginalIsOffAsync(Deployment cluster)
    {
        var original = cluster[2];
        await cluster.StopAsync(original);
        var copy = cluster.Copy(original);
        cluster.Instances[2] = copy;
        cluster.StartTwin(copy);
        await DemandVoteAsync(cluster, copy);

        await DemandRefusedAsync(cluster, cluster.StartTwin(original), original.Disk!.Folder);
        await DemandVoteAsync(cluster, copy);
    }

    /// <summary>One machine has run alone. It and two copies start within a few seconds, or in the same instant, with all three as seeds.</summary>
    public static async Task StartTemplatesAsync(Deployment cluster)
    {
        var (world, original) = (cluster.World, cluster[0]);
        await cluster.StopAsync(original);
        List<Instance> copies = [cluster.Copy(original), cluster.Copy(original)];
        cluster.FurtherSeeds.AddRange(copies.Select(static copy => copy.Machine));
        var spread = world.Pick(0, 0.01, 3);
        await Task.WhenAll(copies.Prepend(original).Select(async machine =>
        {
            await world.PassAsync(spread * world.Between(0, 1));
            cluster.StartTwin(machine);
        }).ToList());

        foreach (var copy in copies)
        {
            await DemandRefusedAsync(cluster, copy.Process, copy.Disk!.Folder);
        }

        await DemandVoteAsync(cluster, original);
    }

    public static async Task ConfigureIdTwiceAsync(Deployment cluster)
    {
        var original = cluster[2];
        foreach (var hasDisk in new[] { false, true })
        {
            var second = cluster.StartTwin(cluster.CreateMachine(hasDisk), original.Node.Options.NodeId);
            await cluster.World.PassAsync(60);
            await DemandRefusedAsync(cluster, second, nameof(GossipOptions.NodeId));
            await DemandVoteAsync(cluster, original);
        }
    }

    /// <summary>The old machine reaches the other members, but not the new one. So nothing proves a copy, and each start fails after a minute.</summary>
    public static async Task RefuseWithoutProofAsync(Deployment cluster)
    {
        var moved = cluster[2];
        await cluster.StopAsync(moved);
        var old = cluster.MoveDirectory(moved);
        await cluster.StartAsync(moved);
        await DemandVoteAsync(cluster, moved);
        var openings = StorageDirectory.PeekIdentity(old.Disk!.Folder)!.OpenCount;
        var cut = cluster.Faults.CutAsync([old.Machine], [moved.Machine], 90);

        var process = cluster.StartTwin(old);
        await cut;

        await DemandRefusedAsync(cluster, process, old.Disk.Folder);
        Demand(StorageDirectory.PeekIdentity(old.Disk.Folder)!.OpenCount == openings, "the refused start counts as an opening");
    }

    /// <summary>A platform starts the new process of a node before it stops the old one.</summary>
    public static async Task SurgeAsync(Deployment cluster)
    {
        var old = cluster[2];
        var successor = cluster.CreateMachine(hasDisk: false);
        cluster.StartTwin(successor, old.Node.Options.NodeId);
        await cluster.World.PassAsync(cluster.World.Between(1, 40));
        Demand(!successor.Process.IsRunning, $"{successor} runs beside {old}");

        await cluster.StopAsync(old);
        cluster.Instances[2] = successor;
        await DemandVoteAsync(cluster, successor);
    }

    /// <summary>Each successor has an empty directory, and tries its seeds while its predecessor hands over its vote.</summary>
    public static async Task SurgeBesideLeavingAsync(Deployment cluster)
    {
        for (var index = 0; index < cluster.Instances.Count; index++)
        {
            var old = cluster[index];
            var nodeId = old.Node.Options.NodeId;
            var successor = cluster.CreateMachine(hasDisk: true);
            var stopping = cluster.StopAsync(old);
            await cluster.World.PassAsync(cluster.World.Between(0.01, 0.1));
            cluster.StartTwin(successor, nodeId);
            await stopping;
            cluster.Instances[index] = successor;
            await DemandVoteAsync(cluster, successor);
        }
    }

    /// <summary>Two new nodes with one NodeId start at the same moment, and list each other. One must run.</summary>
    public static async Task StartIdTwiceAtOnceAsync(Deployment cluster)
    {
        List<Instance> twins = [cluster.CreateMachine(hasDisk: false), cluster.CreateMachine(hasDisk: false)];
        cluster.FurtherSeeds.AddRange(twins.Select(static twin => twin.Machine));
        cluster.StartTwin(twins[0], "twin");
        await cluster.World.PassAsync(cluster.World.Pick(0, 0.001, 0.003));
        cluster.StartTwin(twins[1], "twin");
        await cluster.World.PassAsync(70);

        Demand(twins.Count(static twin => twin.Process.IsRunning) == 1, "not exactly one of the twins runs");
        cluster.Instances.Add(twins.Single(static twin => twin.Process.IsRunning));
    }

    /// <summary>The new process starts before any member has noticed the crash. The old address gives no answer.</summary>
    public static async Task MoveVolumeAsync(Deployment cluster)
    {
        const double Starting = 2;
        var pod = cluster[2];
        cluster.Move(pod);
        await cluster.CrashAsync(pod);
        await cluster.StartAsync(pod);

        var hasJoined = await cluster.World.UntilAsync(Starting, () => pod.Process.IsRunning && pod.Node.View.Present.Count() == 3);
        Demand(hasJoined, $"{pod} has not joined within {Starting} s");
        await DemandVoteAsync(cluster, pod);
    }

    /// <summary>The event of a random scenario. Another fault can make the copy the successor of its original, so it runs only while all is calm.</summary>
    public static async Task CopyAmidEventsAsync(Deployment cluster, Instance original)
    {
        if (original is not { Disk: not null, Process: { IsRunning: true, Time.IsPaused: false } process } || !IsAliveForAll(cluster, original))
        {
            return;
        }

        var copy = cluster.Copy(original);
        var twin = cluster.StartTwin(copy);
        await cluster.World.UntilAsync(Refusing, () => twin.IsEnding || twin.IsRunning || process.IsEnding);
        Demand(!twin.IsRunning || twin.Node.View.Present.Count() == 1, $"{copy} runs beside {original}");
        await cluster.CrashAsync(copy);
    }

    public static bool IsAliveForAll(Deployment cluster, Instance original) => cluster.Wanted.TrueForAll(member =>
        member.Process is { IsRunning: true, Time.IsPaused: false } && member.Node.View.Find(original.Node.Id) is { State: MemberState.Alive } seen
        && seen.Instance == original.Node.Instance);

    private static async Task DemandRefusedAsync(Deployment cluster, NodeProcess twin, string advice)
    {
        await cluster.World.UntilAsync(Refusing, () => twin.Ended.IsCompleted);
        Demand(twin.Refusal is not null, $"{twin} has not been refused");
        Demand(twin.Refusal!.Message.Contains(advice, StringComparison.Ordinal), $"{twin} says: {twin.Refusal.Message}");
    }

    private static async Task DemandVoteAsync(Deployment cluster, Instance voter)
    {
        await cluster.World.PassAsync(10);
        Demand(voter.Process.IsRunning, $"{voter} does not run");
        var health = await voter.Process.CheckHealthAsync();
        var table = await voter.Node.GetTableStatusAsync();
        Demand(table is { IsVoter: true, MissingVoters: 0 }, $"{voter} has no vote: {health.Description}");
    }

    private static void Demand(bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException("one-identity", fault);
        }
    }
}
