using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.World;

/// <summary>
/// An operator who follows production.md on a cluster with default settings. Each episode begins on a Healthy cluster, and the manual promises that it ends
/// with one, without the tool. With data directories, it also loses no write.
/// </summary>
internal sealed class RandomOperator(NodeWorld world, Deployment cluster, OperatorChecks checks)
{
    private readonly List<Task> _pending = [];
    private readonly int _most = world.Pick(4, 5, 5, 6, 6, 10);
    private bool _mayHaveLostWrites;
    private bool _hasNewSeeds;

    private List<List<Instance>> Machines => checks.Machines;

    private Instance Any => world.Pick(cluster.Wanted);

    private List<Instance> Shuffled => [.. cluster.Wanted.OrderBy(_ => world.Random.NextUInt64())];

    private bool Maybe => world.Pick(true, false);

    public static async Task PlayAsync(NodeWorld world)
    {
        var (nodes, crowd) = world.Pick((1, 1), (2, 1), (3, 1), (3, 1), (3, 1), (3, 2), (3, 3), (4, 2), (4, 1), (5, 3));
        var longestStop = world.Pick(0, 0, 1, 5);
        var (directories, hasCache) = (world.Pick(Directories.All, Directories.All, Directories.None), world.Pick(true, false));
        var cluster = await Deployment.StartAsync(world, new Layout(nodes, Math.Min(nodes, 3), directories) { Crowd = crowd }, services =>
        {
            services.AddHostedService(_ => new SlowStop(world, longestStop));
            _ = hasCache ? services.AddGossipCache() : null;
        });
        await new RandomOperator(world, cluster, new OperatorChecks(world, cluster, hasCache)).PlayAsync();
    }

    private async Task PlayAsync()
    {
        world.Watch(checks.UseAsync());
        CorrectSeeds();
        Func<Task>[] episodes =
        [
            StormAsync, StormAsync, StormAsync, StopAllAsync, StopAllAsync, RemoveAsync, RemoveAsync, GrowAsync, GrowAsync, FailStartAsync, LoseMachineAsync,
            RollAsync, .. checks.HasDisks ? [ReplaceDiskAsync, StopAllAndLoseAsync, RecoverAsync] : Array.Empty<Func<Task>>(),
        ];
        Func<Task>[] needThree = [ReplaceDiskAsync, LoseMachineAsync, StopAllAndLoseAsync];
        await RollOutSeedsAsync();
        await checks.SettleAsync();
        for (var left = 5; left > 0; left--)
        {
            var episode = world.Pick(episodes);
            if (Machines.Count < (episode == RemoveAsync || episode == RecoverAsync ? 2 : needThree.Contains(episode) ? 3 : 1))
            {
                episode = Machines.Count == 2 ? world.Pick<Func<Task>>(RemoveAsync, checks.HasDisks ? RecoverAsync : GrowAsync, GrowAsync) : GrowAsync;
            }

            checks.Episodes.Add($"{episode.Method.Name[..^5]}({string.Join('+', Machines.Select(static machine => machine.Count))})");
            world.Note($"=== {checks.Episodes[^1]}");
            cluster.Wanted.ForEach(one => one.Disk?.OpeningTime = TimeSpan.FromSeconds(world.Pick(0, 0, 0.5, 3)));
            await episode();
            await RollOutSeedsAsync();
            await checks.SettleAsync();
        }

        world.Result = string.Join(' ', checks.Episodes);
        world.Excuses.RemoveWhere(excuse => _mayHaveLostWrites && excuse == Excuse.RemedyLacksWrites);
        if (checks.HasDisks && world.Excuses.Count > 0)
        {
            throw checks.Violation("excuse", string.Join("; ", world.Excuses));
        }
    }

    private Task MomentAsync() => world.PassAsync(world.Between(0, world.Pick(0.05, 0.5, 2, 2, 5, 12)));

    private void CorrectSeeds()
    {
        List<int> seeds = [.. Machines.Take(3).Select(static machine => machine[0].Machine)];
        _hasNewSeeds |= cluster.CorrectedSeeds?.SequenceEqual(seeds) != true;
        cluster.CorrectedSeeds = seeds;
    }

    /// <summary>Without directories, a cluster recovers by itself only if all nodes have the same seeds.</summary>
    private async Task RollOutSeedsAsync()
    {
        if (_hasNewSeeds && !checks.HasDisks)
        {
            await checks.SettleAsync();
            await RollAsync();
        }

        _hasNewSeeds = false;
    }

    /// <summary>The next trouble may come before the cluster has settled.</summary>
    private async Task GoOnAsync()
    {
        await RollOutSeedsAsync();
        await world.Pick<Func<Task>>(static () => Task.CompletedTask, StormAsync, StopAllAsync)();
    }

    private async Task StopAsync(Instance instance)
    {
        var (process, since) = (instance.Process, world.Time.Now);
        process.Time.Resume();
        await cluster.StopAsync(instance);
        if ((world.Time.Now - since).TotalSeconds is var seconds and > 37)
        {
            world.Fail(checks.Violation("stops", $"{process} takes {seconds:F0} s to stop"));
        }
    }

    private Task EndAsync(IEnumerable<Instance> group, bool isClean) => Task.WhenAll(group.Select(one => isClean ? StopAsync(one) : cluster.CrashAsync(one)));

    private async Task StormAsync()
    {
        for (var left = 2 + world.Random.Next(7); left > 0; left--)
        {
            var (one, machine, seconds) = (Any, world.Pick(Machines), world.Between(0.5, world.Pick(3, 15, 15, 80)));
            _pending.Add(world.Pick<Func<Task>>(
                () => StopAsync(one),
                () => StopAsync(one),
                () => EndAsync(machine, isClean: true),
                () => EndAsync([one], isClean: false),
                () => EndAsync(machine, isClean: false),
                () => cluster.StartAsync(one),
                () => Task.WhenAll(cluster.Wanted.Select(cluster.StartAsync)),
                () => one.Process.IsEnding ? Task.CompletedTask : cluster.Faults.PauseAsync(one.Process, Math.Min(seconds, 20)),
                () => Machines.Count > 1 ? cluster.CutOffAsync(machine, seconds) : Task.CompletedTask,
                () => checks.HasDisks && Maybe ? AddAsync() : Task.CompletedTask)());
            await MomentAsync();
        }

        await Task.WhenAll(_pending);
        _pending.Clear();
        await StartAllAsync();
    }

    private async Task StartAllAsync()
    {
        var isSlow = Maybe;
        foreach (var instance in Shuffled)
        {
            await cluster.StartAsync(instance);
            await (isSlow ? MomentAsync() : Task.CompletedTask);
        }
    }

    private async Task StopAllAsync()
    {
        var (isClean, spread) = (world.Random.Next(4) > 0, world.Pick(0, 0.5, 2, 3, 6, 15));
        await Task.WhenAll(cluster.Wanted.Select(async instance =>
        {
            await world.PassAsync(world.Between(0, spread));
            await EndAsync([instance], isClean);
        }).ToList());
        await StartAllAsync();
    }

    /// <summary>Machines go one at a time. The next step follows as soon as their programs have exited.</summary>
    private async Task RemoveAsync()
    {
        do
        {
            if (Machines.Count == 1)
            {
                break;
            }

            var machine = world.Pick(Machines);
            foreach (var group in Maybe ? [machine] : machine.Chunk(1).Select(static one => one.ToList()))
            {
                group.ForEach(static instance => instance.IsWanted = false);
                await EndAsync(group, isClean: true);
            }

            machine.ForEach(instance => world.Network.Retire(instance.Machine));
            CorrectSeeds();
        }
        while (Maybe);

        await GoOnAsync();
    }

    private Task AddAsync()
    {
        if (cluster.Wanted.Count < _most)
        {
            cluster.AddOn(world.Random.Next(3) == 0 ? checks.HostOf(Any) : null);
            CorrectSeeds();
        }

        return Task.CompletedTask;
    }

    private async Task GrowAsync()
    {
        for (var left = 1 + world.Random.Next(_most / 2); left > 0; left--)
        {
            await AddAsync();
            await MomentAsync();
        }

        await GoOnAsync();
    }

    /// <summary>The silo of a new machine fails before it has started. If it was killed beside several nodes, it may vote, and so must start again.</summary>
    private async Task FailStartAsync()
    {
        var (old, isKilled) = (cluster.Wanted, Maybe);
        cluster.SilosAreStarting = true;
        var added = cluster.Add();
        cluster.SilosAreStarting = false;
        await MomentAsync();
        added.IsWanted = isKilled && old.Count > 1;
        await EndAsync([added], isClean: !isKilled);
        await world.PassAsync(3);
        await cluster.Store.CountAsync(world.Pick(old).Process);
        await cluster.StartAsync(added);
        CorrectSeeds();
    }

    private async Task ReplaceDiskAsync()
    {
        if (Machines.Count >= 3)
        {
            var machine = world.Pick(Machines);
            await EndAsync(machine, isClean: Maybe);
            world.Note($"{string.Join(' ', machine)} get empty disks");
            machine.ForEach(instance => instance.Disk = world.CreateDisk());
            await MomentAsync();
            await Task.WhenAll(machine.Select(cluster.StartAsync));
            await GoOnAsync();
        }
    }

    private async Task LoseMachineAsync()
    {
        if (Machines.Count >= 3)
        {
            var machine = world.Pick(Machines);
            await cluster.LoseAsync(machine);

            // Until that loss is noticed, a second failure would be one of most machines. Only the votes on disks outlast that.
            await (checks.HasCache || !checks.HasDisks ? world.PassAsync(10) : MomentAsync());
            cluster.AddOn(null);
            CorrectSeeds();
            await GoOnAsync();
        }
    }

    /// <summary>All stop together, and one machine does not boot again.</summary>
    private async Task StopAllAndLoseAsync()
    {
        await Task.WhenAll(cluster.Wanted.Select(async instance =>
        {
            await world.PassAsync(world.Between(0, 0.5));
            await StopAsync(instance);
        }).ToList());
        var machine = world.Pick(Machines);
        world.Note($"{string.Join(' ', machine)} are lost");
        machine.ForEach(static instance => instance.IsWanted = false);
        machine.ForEach(instance => world.Network.Retire(instance.Machine));
        await StartAllAsync();
        cluster.AddOn(null);
        CorrectSeeds();
    }

    /// <summary>One of two voters fails, or the only voter that the stops of the others have left. It returns after the recovery, with its disk.</summary>
    private async Task RecoverAsync()
    {
        var (lost, isOnlyVoter) = (Any, cluster.Wanted.Count > 2 || Maybe);
        var others = cluster.Wanted.FindAll(one => one != lost);
        foreach (var other in others.Where(_ => isOnlyVoter))
        {
            await StopAsync(other);
        }

        await MomentAsync();
        await cluster.CrashAsync(lost);
        cluster.CorrectedSeeds = [.. others.Take(2).Append(lost).Select(static one => one.Machine)];
        await Task.WhenAll(others.Select(cluster.StartAsync));
        await world.PassAsync(10);
        world.Note("the operator recovers");
        cluster.Registers.OnOperator();
        await world.Pick(others).Node.RecoverAsync();
        await Task.WhenAll(others.Select(cluster.UntilReadyAsync));
        await cluster.Store.CountAsync(others[0].Process);
        await MomentAsync();
        await cluster.StartAsync(lost);
        await cluster.UntilReadyAsync(lost);
        CorrectSeeds();
        _mayHaveLostWrites |= isOnlyVoter;
        await GoOnAsync();
    }

    private async Task RollAsync()
    {
        foreach (var instance in Shuffled)
        {
            await StopAsync(instance);
            await cluster.StartAsync(instance);
            await cluster.UntilReadyAsync(instance);
        }
    }

    /// <summary>Takes time to stop, as a silo does that deactivates its grains.</summary>
    private sealed class SlowStop(NodeWorld world, double longest) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) =>
            Task.Delay(TimeSpan.FromSeconds(world.Between(0, longest)), world.Time, cancellationToken);
    }
}
