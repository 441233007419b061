using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>What the manual promises a <see cref="RandomOperator"/>: health without a person, watches that skip nothing, and sign-outs that hold.</summary>
internal sealed class OperatorChecks(NodeWorld world, Deployment cluster, bool hasCache)
{
    private const int Prefixes = 6;

    private readonly Dictionary<NodeProcess, long[]> _watched = [];
    private readonly List<string> _signedIn = [];
    private readonly List<string> _signedOut = [];
    private int _sessions;

    public List<string> Episodes { get; } = ["Start"];

    public bool HasCache => hasCache;

    public bool HasDisks => cluster.Layout.Directories == Directories.All;

    public List<List<Instance>> Machines => [.. cluster.Wanted.GroupBy(HostOf).Select(static group => group.ToList())];

    public int HostOf(Instance instance) => world.Network.Hosts.GetValueOrDefault(instance.Machine, instance.Machine);

    public ViolationException Violation(string rule, string text) => new(rule, $"{string.Join(' ', Episodes)}: {text}");

    public async Task SettleAsync()
    {
        world.Note("all run");
        string? problem = null;
        for (var end = world.Time.Now + TimeSpan.FromSeconds(200); world.Time.Now < end; await world.PassAsync(cluster.IsIdle ? 3 : 0.5))
        {
            cluster.IsIdle = end - world.Time.Now < TimeSpan.FromSeconds(190);
            if ((problem = await FindProblemAsync()) is null)
            {
                Episodes[^1] += end - world.Time.Now < TimeSpan.FromSeconds(170) ? "!slow" : "";
                cluster.IsIdle = false;
                await (HasDisks ? DemandWatchesAsync() : Task.CompletedTask);
                return;
            }
        }

        var states = await Task.WhenAll(cluster.Wanted.Select(async one => $"\n    {one}: {await DescribeHealthAsync(one.Process)}"));
        throw Violation("stuck", problem + string.Concat(states));
    }

    private async Task<string?> FindProblemAsync()
    {
        foreach (var instance in cluster.Wanted)
        {
            if (!instance.Process.IsRunning)
            {
                return $"{instance} has not started";
            }

            // An only node may say that it reaches no seed, or that it has the only copy. A loss is reported until a restart.
            var health = await instance.Process.Get<HealthCheckService>().CheckHealthAsync();
            var reportsLoss = !HasDisks && health.Entries["gossip"].Description!.Contains("has restarted empty", StringComparison.Ordinal);
            if (health.Status != HealthStatus.Healthy && !(health.Status == HealthStatus.Degraded && (cluster.Wanted.Count == 1 || reportsLoss)))
            {
                return $"{instance} is {health.Status}";
            }
        }

        foreach (var instance in cluster.Wanted)
        {
            try
            {
                await instance.Node.Table.ReadAllAsync();
                await cluster.Store.CountAsync(instance.Process);
                await (hasCache ? instance.Process.Get<IDistributedCache>().SetStringAsync("probe", "value") : Task.CompletedTask);
            }
            catch (GossipException e)
            {
                return $"a call of {instance} fails: {e.Message}";
            }

            if (instance.Node.TableOrNull!.Agreement.Engine.HoldsUndecidedSeal)
            {
                return $"{instance} is Healthy with half a change of the voters";
            }

            var table = await instance.Node.GetTableStatusAsync();
            foreach (var voters in new[] { table.Voters, table.Coordination!.Voters })
            {
                var hosts = voters.Select(static voter => $"{voter.Address?.Address}").ToList();
                var lacksNodes = hosts.Count == 5 && Machines.Sum(static machine => Math.Min(machine.Count, 2)) < 5;
                var canSpread = Machines.Count >= 3 && !lacksNodes;
                var isSpread = !canSpread || hosts.CountBy(static host => host).All(pair => pair.Value * 2 < hosts.Count);
                if (!isSpread || voters.Any(static voter => voter.State != TableVoterState.Serving))
                {
                    return $"{instance} is Healthy with the voters {string.Join(", ", voters)}";
                }
            }
        }

        return null;
    }

    private async Task DemandWatchesAsync()
    {
        cluster.IsIdle = true;
        await world.PassAsync(1);
        var counts =
            (await world.Pick(cluster.Wanted).Node.Store.ListAsync("k/")).ToDictionary(static entry => entry.Key[2] - '0', static entry => entry.Read<long>());
        if (!await world.UntilAsync(5, () => FindStale() is null))
        {
            throw Violation("watches", $"a watch of {FindStale()} is stale");
        }

        cluster.IsIdle = false;

        Instance? FindStale() => cluster.Wanted.Find(one => counts.Any(pair => _watched[one.Process][pair.Key] < pair.Value));
    }

    public async Task UseAsync()
    {
        while (!world.IsOver)
        {
            foreach (var process in cluster.Wanted.Select(static one => one.Process).Where(process => process.IsRunning && !_watched.ContainsKey(process)))
            {
                _watched[process] = new long[Prefixes];
                world.Watch(WriteAsync(process));
                world.Watch(hasCache ? SignOutAsync(process) : Task.CompletedTask);
                Enumerable.Range(0, Prefixes).ToList().ForEach(index => world.Watch(WatchAsync(process, index)));
            }

            await world.PassAsync(0.5);
        }
    }

    private async Task WriteAsync(NodeProcess process)
    {
        while (!process.IsEnding)
        {
            var write = cluster.IsIdle ? Task.CompletedTask : process.Node.Store.IncrementAsync($"k/{world.Random.Next(Prefixes)}/count");
            await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await process.PassAsync(world.Between(0.1, 3));
        }
    }

    private async Task WatchAsync(NodeProcess process, int index)
    {
        try
        {
            await foreach (var change in process.Node.Store.WatchAsync($"k/{index}/"))
            {
                var (last, count) = (_watched[process][index], change.Entry?.Read<long>() ?? 0);
                var isInOrder = change.HasGap ? count >= last : count == last + 1;
                if (HasDisks && last > 0 && !process.HasCrashed && !isInOrder)
                {
                    throw Violation("watches", $"a watch of {process} counts from {last} to {count}");
                }

                _watched[process][index] = count;
            }
        }
        catch (GossipStateException) when (process.IsEnding)
        {
            // The node has stopped before the watch began.
        }
    }

    private static async Task<string> DescribeHealthAsync(NodeProcess process) =>
        string.Join(' ', (await process.Get<HealthCheckService>().CheckHealthAsync()).Entries.Values.Select(static entry => entry.Description));

    /// <summary>Signs users in, signs out those of any node, and reads one who has signed out.</summary>
    private async Task SignOutAsync(NodeProcess process)
    {
        var cache = process.Get<IDistributedCache>();
        while (!process.IsEnding)
        {
            try
            {
                await (cluster.IsIdle ? Task.CompletedTask : UseAsync());
            }
            catch (GossipException)
            {
                // The cache may be unavailable during an episode.
            }

            await process.PassAsync(world.Between(0.5, 3));
        }

        async Task UseAsync()
        {
            var session = $"session-{++_sessions}";
            await cache.SetStringAsync(session, "signed in");
            _signedIn.Add(session);
            if (_signedIn is [var oldest, _, _, _, ..] && _signedIn.Remove(oldest))
            {
                await cache.RemoveAsync(oldest);
                _signedOut.Add(oldest);
            }

            if (_signedOut is [.., var latest] && await cache.GetAsync(latest) is not null && !process.HasCrashed)
            {
                throw Violation("sign-out", $"{process} serves {latest} after its removal");
            }
        }
    }
}
