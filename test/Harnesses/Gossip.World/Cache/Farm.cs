using Gossip.Caching;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.World;

/// <summary>Instances with a key and a cache, without voters or disks, and what happens to them. Each new instance has a new address.</summary>
internal sealed class Farm
{
    private const int Machines = 60, MaxTablesPerSecond = 25;

    private readonly Casualties _casualties;
    private readonly Faults _faults;
    private readonly string _key;
    private readonly bool _allowsStaleValues;

    public Farm(NodeWorld world, bool allowsStaleValues = false)
    {
        _allowsStaleValues = allowsStaleValues;
        (World, _faults, _casualties) = (world, new(world), new(world, allowsStaleValues));
        (Users, _key) = (new(world, _casualties), Convert.ToBase64String([.. world.Random.NextGuid().ToByteArray(), .. world.Random.NextGuid().ToByteArray()]));
    }

    public NodeWorld World { get; }

    public CacheUsers Users { get; }

    public int Copies { get; init; } = 2;

    public GossipProfile Profile { get; init; }

    /// <summary>Changes the services of each new instance.</summary>
    public Action<IServiceCollection>? Bug { get; init; }

    public List<NodeProcess> Running => World.Processes.FindAll(static process => process.IsRunning);

    public List<NodeProcess> Healthy => Running.FindAll(process => !_casualties.IsStricken(process, World.Time.Now));

    /// <summary>Gets an instance by its age in the table. The first is the coordinator.</summary>
    public NodeProcess this[int rank] => Running.Single(process => process.Node.Instance == ManagerOf(Running[0]).Link!.Table.Members[rank].Node);

    public async Task StartAsync(int count)
    {
        await LaunchAsync(NewMachines(count));
        await SettleAsync();
        await Users.FillAsync(Running[0]);
        Running.ForEach(process => World.Watch(Users.RunAsync(process)));
        World.Watch(ObserveAsync());
        await World.PassAsync(World.Between(1, 2));
    }

    public Task AddAsync(int count = 1) => AddAsync(NewMachines(count));

    /// <summary>Starts a new instance at the address of each one that has crashed.</summary>
    public Task RestartCrashedAsync() => AddAsync([.. World.Processes.Where(static process => process.HasCrashed).Select(static process => process.Machine)]);

    public Task StopAsync(params IReadOnlyList<NodeProcess> processes)
    {
        World.Note($"{string.Join(", ", processes)} stop");
        return Task.WhenAll(processes.Select(static process => process.StopAsync()));
    }

    public async Task RollAsync()
    {
        foreach (var old in Healthy)
        {
            await AddAsync();
            await StopAsync(old);
        }
    }

    public Task CrashAsync(NodeProcess process, double seconds)
    {
        _casualties.Crash(process, seconds);
        _faults.Crash(process);
        return World.PassAsync(seconds);
    }

    public Task PauseAsync(NodeProcess process, double seconds)
    {
        _casualties.Strike(process, seconds);
        return _faults.PauseAsync(process, seconds);
    }

    /// <summary>Lets a process run a tenth of the time.</summary>
    public async Task ThrottleAsync(NodeProcess process, double seconds)
    {
        for (var end = World.Time.Now.TotalSeconds + seconds; World.Time.Now.TotalSeconds < end; await World.PassAsync(0.1))
        {
            await PauseAsync(process, 0.9);
        }
    }

    /// <summary>Blocks the thread pools of some processes. Unless only one is struck, that excuses no loss.</summary>
    public Task StarveAsync(IReadOnlyList<NodeProcess> processes, double seconds)
    {
        World.Note($"{string.Join(", ", processes)} starve for {seconds} s");
        foreach (var process in processes)
        {
            // Each pool gets its next thread at another time.
            var (start, end) =
                (World.Time.Now + TimeSpan.FromSeconds(World.Between(0, 0.5)), World.Time.Now + TimeSpan.FromSeconds(seconds + World.Between(0, 0.5)));
            process.Get<CacheNode>().Heartbeats.QueueForPool = work =>
                World.Time.After(
                    World.Time.Now > start && World.Time.Now < end
                        ? World.Between(TimeSpan.FromSeconds(0.3), end - World.Time.Now + TimeSpan.FromSeconds(0.4))
                        : default,
                    work);
        }

        if (processes is [var only])
        {
            _casualties.Strike(only, seconds);
        }

        return World.PassAsync(seconds + 1);
    }

    /// <summary>Holds up each status of the cache for a random time, while gossip works. A starved node of version 0.4 does so.</summary>
    public async Task DelayStatusesAsync(double least, double most, double seconds)
    {
        World.Note($"statuses take up to {most} s for {seconds} s");
        var delays = Running.ConvertAll(process =>
        {
            var lastDue = World.Time.Now;
            return process.Node.Messages.UseOutbound(async (message, send, token) =>
            {
                lastDue = lastDue > World.Time.Now ? lastDue : World.Time.Now + TimeSpan.FromSeconds(World.Between(least, most));
                await Task.Delay(message.Type == CacheWire.StatusType ? lastDue - World.Time.Now : default, process.Time, token);
                return await send(message, token);
            });
        });
        await World.PassAsync(seconds);
        delays.ForEach(static delay => delay.Dispose());
    }

    public Task BlockStatusesAsync(double seconds)
    {
        _casualties.CutOff([this[0]], seconds);
        return DelayStatusesAsync(seconds, seconds, seconds);
    }

    public Task CutOffAsync(NodeProcess process, double seconds) => SplitAsync([process], seconds);

    public Task SplitAsync(List<NodeProcess> side, double seconds)
    {
        _casualties.CutOff(side, seconds);
        int[] machines = [.. side.Select(static process => process.Machine)];
        return _faults.CutAsync(machines, [.. Enumerable.Range(1, Machines).Except(machines)], seconds);
    }

    /// <summary>Both ends count as healthy.</summary>
    public Task CutLinkAsync(NodeProcess process, double seconds) => CutLinkAsync(process, World.Pick(Running.FindAll(other => other != process)), seconds);

    public Task CutLinkAsync(NodeProcess one, NodeProcess other, double seconds)
    {
        _casualties.CutLink(one, other, seconds);
        return _faults.CutAsync([one.Machine], [other.Machine], seconds);
    }

    /// <summary>Demands that all instances become members and each partition gets its copies, and reads all entries.</summary>
    public async Task SettleAsync()
    {
        if (!await World.UntilAsync(150, () => Running is var all && all.TrueForAll(process => ManagerOf(process).Leased?.Table is { } table
            && table.Members.Length == all.Count && table.Id == ManagerOf(all[0]).Link?.Table.Id
            && table.Partitions.All(
                partition => partition.Readers == partition.Writers && PartitionTable.CountOf(partition.Readers) == Math.Min(Copies, all.Count)))))
        {
            throw new ViolationException(
                "progress",
                string.Join("; ", Running.Select(static process => $"{process}: {CacheHealth.Of(ManagerOf(process)).Description}")));
        }

        await Users.ReadAllAsync(Running[^1]);
        World.Result = $"{Users.Reads} reads, longest wait {Users.LongestWait:F2} s";
    }

    private static MembershipManager ManagerOf(NodeProcess process) => process.Get<CacheNode>().Manager;

    private List<int> NewMachines(int count) => [.. Enumerable.Range(World.Processes.Count + 1, count)];

    private async Task AddAsync(List<int> machines) => (await LaunchAsync(machines)).ForEach(process => World.Watch(Users.RunAsync(process)));

    private async Task<List<NodeProcess>> LaunchAsync(List<int> machines)
    {
        World.Note($"{machines.Count} start");
        var added = machines.Select(machine => new NodeProcess(World, machine, disk: null, Configure, Add)).ToList();
        await World.UntilAsync(30, () => added.TrueForAll(static process => process.RunningSince is not null));
        return added;

        void Add(IServiceCollection services)
        {
            services.AddGossipCache(options => (options.Copies, options.AllowStaleValues) = (Copies, _allowsStaleValues));
            Bug?.Invoke(services);
        }
    }

    private void Configure(GossipOptions options)
    {
        options.Profile = Profile;
        options.EncryptionKeys.Add(_key);
        options.SeedProviders.Add(SeedProvider.From(_ =>
            new([.. World.Processes.Where(static process => !process.Ended.IsCompleted).Select(process => $"{World.Network.AddressOf(process.Machine)}")])));
    }

    private async Task ObserveAsync()
    {
        for (Queue<long> numbers = []; !World.IsOver; await World.PassAsync(0.05))
        {
            _casualties.Observe();
            numbers.Enqueue(
                Math.Max(numbers.LastOrDefault(), World.Processes.Max(static process => process.IsRunning ? ManagerOf(process).Link?.Table.Number : 0) ?? 0));
            if (numbers.Count > 20 && numbers.Last() - numbers.Dequeue() is > MaxTablesPerSecond and var tables)
            {
                throw new ViolationException("calm", $"the cache has made {tables} tables in a second");
            }
        }
    }
}
