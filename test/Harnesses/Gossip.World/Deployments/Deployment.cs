using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>A cluster with a key and default timings, and what an operator or a platform does to it. Its users and checks run all the time.</summary>
internal sealed class Deployment
{
    /// <summary>How many seconds a platform waits for an instance to become ready, before it goes on.</summary>
    private const double ReadyTimeout = 30;

    private readonly string _key;
    private readonly Action<IServiceCollection>? _addServices;
    private int _lastMachine;

    /// <summary>The tool has machines of its own, so that it shifts no instance's number, name or zone.</summary>
    private int _lastToolMachine = 200;

    private Deployment(NodeWorld world, Layout layout, Action<IServiceCollection>? addServices)
    {
        (World, Layout, _addServices, Faults) = (world, layout, addServices, new Faults(world));
        _key = Convert.ToBase64String([.. world.Random.NextGuid().ToByteArray(), .. world.Random.NextGuid().ToByteArray()]);
        InitialNodes = layout.Nodes;
        Founding = layout.Founding;
        AcceptsLoss = layout.Directories != Directories.All;
        List = new PlatformList(this);
        Registers = new RegisterLedger(world, Faults, List);
        (Store, Messages) = (new StoreUsers(world, Registers), new MessageUsers(world, Faults, Registers));
    }

    public NodeWorld World { get; }

    public Layout Layout { get; }

    public Faults Faults { get; }

    public RegisterLedger Registers { get; }

    public PlatformList List { get; }

    public StoreUsers Store { get; }

    public MessageUsers Messages { get; }

    public List<Instance> Instances { get; } = [];

    public List<Instance> Wanted => Instances.FindAll(static instance => instance.IsWanted);

    /// <summary>The processes that outlive their deletion, and cannot find their replacements: they are cut off, or all have a bad list.</summary>
    public HashSet<NodeProcess> Stranded { get; } = [];

    /// <summary>The machines that processes which start from now on have as seeds, beside those of the layout.</summary>
    public List<int> FurtherSeeds { get; } = [];

    /// <summary>The machines that replace all seeds of processes which start from now on.</summary>
    public List<int>? CorrectedSeeds { get; set; }

    /// <summary>Whether the users rest, which makes a long time cheap.</summary>
    public bool IsIdle { get; set; }

    /// <summary>The setting of the members that start from now on.</summary>
    public TableFounding Founding { get; set; }

    /// <inheritdoc cref="Founding"/>
    public bool MayVote { get; set; } = true;

    /// <inheritdoc cref="Founding"/>
    public bool AcceptsLoss { get; set; }

    /// <summary>Whether the members that start from now on say that their silo has not started yet.</summary>
    public bool SilosAreStarting { get; set; }

    /// <summary>Whether a first table comes only from an operator.</summary>
    public bool NeedsInit => Founding != TableFounding.Seeds && !Layout.IsLaptop && Wanted.Exists(static instance => instance.Disk is not null);

    /// <summary>The setting of the members that start from now on, if their seeds come from the platform.</summary>
    public int InitialNodes { get; set; }

    public Instance this[int index] => Instances[index];

    /// <summary>Starts a cluster, and waits until it works.</summary>
    public static async Task<Deployment> StartAsync(NodeWorld world, Layout layout, Action<IServiceCollection>? addServices = null)
    {
        world.Note($"{layout}");
        world.Network.IsLaptop = layout.IsLaptop;
        foreach (var program in Enumerable.Range(2, layout.Crowd - 1))
        {
            world.Network.Hosts[program] = 1;
        }

        var deployment = new Deployment(world, layout, addServices);
        await deployment.ScaleAsync(layout.Nodes);
        if (deployment.NeedsInit)
        {
            await new Operator(deployment).InitializeAsync();
        }

        await Recovery.DemandWorkingAsync(deployment);
        deployment.Registers.IsProtected = layout.Directories == Directories.All && layout.Founding != TableFounding.Seeds && !layout.IsLaptop;
        deployment.Registers.KeepVoters(layout.MinVoters);
        return deployment;
    }

    public bool IsSeed(Instance instance) => instance.Machine <= Layout.Seeds;

    public NodeProcess StartClient() => Launch(++_lastMachine, null, isClient: true);

    /// <summary>Starts the node of an Orleans client with a cache: a member that never votes, and is on no list.</summary>
    public NodeProcess StartSite() => StartUnlisted(disk: null, votes: false);

    /// <summary>Starts a member that creates no table, and is on no list.</summary>
    public NodeProcess StartUnlisted(SimulatedDisk? disk, bool votes, TimeSpan? leaseTime = null)
    {
        var machine = ++_lastMachine;
        var process = new NodeProcess(World, machine, disk, options =>
        {
            Configure(options, machine, isClient: false);
            options.Table = new TableOptions { Votes = votes, Founding = TableFounding.Never, AcceptLoss = AcceptsLoss };
            options.Table.LeaseTime = leaseTime ?? options.Table.LeaseTime;
        });
        Messages.AddHandlers(process);
        return process;
    }

    /// <summary>Starts the voter of <c>gossip table recover</c> or <c>init</c>, with the timeout that the manual gives for a recovery.</summary>
    public NodeProcess StartTool(TableFounding founding)
    {
        var process = new NodeProcess(World, ++_lastToolMachine, disk: null, options =>
        {
            options.EncryptionKeys.Add(_key);
            Wanted.ForEach(one => options.Seeds.Add($"{World.Network.AddressOf(one.Machine)}"));
            options.Table = new TableOptions { Founding = founding, OperationTimeout = TimeSpan.FromMinutes(2) };
            if (founding == TableFounding.Single)
            {
                options.CreateTableForOthers();
            }
        });
        World.Note($"{process} starts as the tool");
        Registers.Add(process);
        Messages.AddHandlers(process);
        return process;
    }

    /// <summary>Lists an address at which no node runs, as a rollout does that is stuck at a wrong image.</summary>
    public void AddStuckPod()
    {
        World.Note($"n{_lastMachine + 1} is listed without a node");
        List.Stuck.Add(++_lastMachine);
    }

    public Instance Add()
    {
        var hasDisk = Layout.Directories == Directories.All || (Layout.Directories == Directories.Some && World.Random.Next(2) == 0);
        var instance = new Instance(++_lastMachine, hasDisk ? World.CreateDisk() : null);
        instance.Process = Launch(instance.Machine, instance.Disk, isClient: false);
        Instances.Add(instance);
        return instance;
    }

    /// <summary>Adds a program to a machine, or a new machine.</summary>
    public Instance AddOn(int? host)
    {
        if (host is { } shared)
        {
            World.Network.Hosts[_lastMachine + 1] = shared;
        }

        return Add();
    }

    /// <summary>Gets a new machine with a copy of an instance's disk. The platform does not know it.</summary>
    public Instance Copy(Instance original)
    {
        var copy = new Instance(++_lastMachine, World.CreateDisk()) { CopiedAt = World.Time.Now };
        World.Note($"{original} is copied to {copy}");
        original.Disk!.CopyTo(copy.Disk!);
        return copy;
    }

    /// <summary>Starts a process that may have to give way to another one with its identity.</summary>
    public NodeProcess StartTwin(Instance instance, string? nodeId = null)
    {
        instance.Process = Launch(instance.Machine, instance.Disk, isClient: false, nodeId);
        instance.Process.MayBeRefused = true;
        if (instance.CopiedAt is { } copiedAt)
        {
            World.Watch(CopyWatch.RunAsync(this, instance.Process, copiedAt));
        }

        return instance.Process;
    }

    /// <summary>Gives an instance that is down a new address. It keeps its disk.</summary>
    public void Move(Instance instance)
    {
        World.Network.Retire(instance.Machine);
        instance.Machine = ++_lastMachine;
    }

    /// <summary>
    /// Moves an instance that is down to a new machine. Returns the old machine, which keeps a copy of the disk. The platform no longer knows it.
    /// </summary>
    public Instance MoveDirectory(Instance instance)
    {
        var copy = Copy(instance);
        var old = new Instance(instance.Machine, copy.Disk) { CopiedAt = copy.CopiedAt };
        instance.Machine = copy.Machine;
        return old;
    }

    public Instance CreateMachine(bool hasDisk) => new(++_lastMachine, hasDisk ? World.CreateDisk() : null);

    /// <summary>Starts an instance again, unless it runs or is not wanted.</summary>
    public async Task StartAsync(Instance instance)
    {
        await (instance.Process.IsEnding ? instance.Process.Ended : Task.CompletedTask);
        await World.PassAsync(World.Between(0.01, 0.3));
        if (instance is { IsWanted: true, Process.Ended.IsCompleted: true })
        {
            instance.Process = Launch(instance.Machine, instance.Disk, isClient: false);
        }
    }

    public Task StopAsync(Instance instance)
    {
        World.Note($"{instance} stops");
        return instance.Process.StopAsync();
    }

    public Task CrashAsync(Instance instance)
    {
        Faults.Crash(instance.Process);
        return instance.Process.Ended;
    }

    public async Task CrashAndStartAsync(List<Instance> instances, bool isReplaced)
    {
        await Task.WhenAll(instances.Select(CrashAsync));
        instances.FindAll(_ => isReplaced).ForEach(Replace);
        await Task.WhenAll(instances.Select(StartAsync));
    }

    /// <summary>Takes instances away with their machines, so that packets to them get no answer.</summary>
    public async Task LoseAsync(List<Instance> instances)
    {
        World.Note($"{string.Join(' ', instances)} are lost");
        _ = CutOffAsync(instances, TimeSpan.SecondsPerDay);
        foreach (var instance in instances)
        {
            instance.IsWanted = false;
            World.Network.Retire(instance.Machine);
        }

        await Task.WhenAll(instances.Select(CrashAsync));
    }

    /// <summary>The platform forgets an instance and starts another, while the old one runs on.</summary>
    public void DeleteByForce(Instance instance)
    {
        World.Note($"{instance} is deleted by force");
        instance.IsWanted = false;
        Registers.Deleted.Add(instance.Process);
        Instances.Remove(instance);
        Add();
    }

    public Task CutOffAsync(List<Instance> side, double seconds) =>
        Faults.CutAsync([.. side.Select(static one => one.Machine)], [.. Wanted.Except(side).Select(static one => one.Machine)], seconds);

    /// <summary>Gives an instance that is down an empty disk, and a new address unless it is a seed.</summary>
    public void Replace(Instance instance)
    {
        if (!instance.Process.Ended.IsCompleted)
        {
            return; // an overlapping event has started it
        }

        World.Note($"{instance} is replaced");
        instance.Disk = instance.Disk is null ? null : World.CreateDisk();
        if (!IsSeed(instance))
        {
            Move(instance);
        }
    }

    /// <summary>Runs the first instances, and stops the others. They keep their disks.</summary>
    public async Task ScaleAsync(int count)
    {
        World.Note($"scale to {count}");
        var changes = Instances.Select((instance, index) => (instance.IsWanted = index < count) ? StartAsync(instance) : StopAsync(instance)).ToList();
        while (Instances.Count < count)
        {
            Add();
            await World.PassAsync(World.Between(0.001, 0.3));
        }

        await Task.WhenAll(changes);
    }

    /// <summary>Updates one instance after the other, paced by readiness. With surge, a new instance starts first, except in place of a seed.</summary>
    public async Task RollAsync(bool surges)
    {
        foreach (var old in Wanted.Where(static instance => instance.IsWanted))
        {
            if (surges && !IsSeed(old))
            {
                await UntilReadyAsync(Add());
                old.IsWanted = false;
                Instances.Remove(old);
                await StopAsync(old);
                Replace(old);
            }
            else
            {
                await StopAsync(old);
                await StartAsync(old);
                await UntilReadyAsync(old);
            }
        }
    }

    public async Task UntilReadyAsync(Instance instance)
    {
        for (var end = World.Time.Now + TimeSpan.FromSeconds(ReadyTimeout); World.Time.Now < end && instance.IsWanted; await World.PassAsync(0.25))
        {
            if (instance.Process is { IsRunning: true, Time.IsPaused: false } process && (await process.CheckHealthAsync()).Status != HealthStatus.Unhealthy)
            {
                return;
            }
        }
    }

    private NodeProcess Launch(int machine, SimulatedDisk? disk, bool isClient, string? nodeId = null)
    {
        World.Note($"n{machine} starts{(isClient ? " as a client" : disk is null ? "" : " with a disk")}");
        var process = new NodeProcess(World, machine, disk, ConfigureNode, isClient ? null : _addServices);
        Registers.Add(process);
        Messages.AddHandlers(process);
        foreach (var work in new[] { Store.CountAsync, Store.LockAsync, Messages.SendAsync, Messages.PublishOrSubscribeAsync })
        {
            World.Watch(RepeatAsync(process, work));
        }

        return process;

        void ConfigureNode(GossipOptions options)
        {
            Configure(options, machine, isClient);
            options.NodeId = nodeId ?? options.NodeId;
        }
    }

    private void Configure(GossipOptions options, int machine, bool isClient)
    {
        var isCounted = Layout.IsListedByPlatform && (!Layout.ListsAll || Layout.Directories == Directories.All) && !isClient;
        options.Client = isClient;
        options.Table = new TableOptions { InitialNodes = isCounted ? InitialNodes : 0, Founding = Founding, Zone = Layout.ZoneOf(machine) };
        options.Table.MinVoters = Layout.MinVoters;
        options.Table.Votes = MayVote;
        options.Table.AcceptLoss = AcceptsLoss;
        options.EncryptionKeys.Add(_key);
        options.TcpOnly = Layout.IsTcpOnly;
        options.NodeId = Layout.IsNumbered ? $"app-{machine - 1}" : null;
        if (Layout.HasSiloPorts && !isClient)
        {
            options.Metadata["orleans.silo"] = $"{World.Network.AddressOf(machine).ToIPAddress()}:11111@1";
        }

        if (SilosAreStarting && !isClient)
        {
            options.Metadata[Gossip.Silos.SiloMetadata.StartingKey] = Gossip.Silos.SiloMetadata.Starting;
        }

        foreach (var seed in CorrectedSeeds ?? Enumerable.Range(1, Layout.Seeds).Concat(FurtherSeeds))
        {
            options.Seeds.Add($"{World.Network.AddressOf(seed)}");
        }

        if (Layout.ListsAll)
        {
            options.SeedProviders.Add(List.For(machine));
        }
        else if (Layout.IsListedByPlatform)
        {
            options.SeedProviders.Add(SeedProvider.From(
                _ => new([.. Wanted.Select(static one => one.Machine).Concat(List.Stuck).Select(listed => $"{World.Network.AddressOf(listed)}")])));
        }
    }

    private async Task RepeatAsync(NodeProcess process, Func<NodeProcess, Task> work)
    {
        while (!process.IsEnding)
        {
            await process.PassAsync(IsIdle ? 5 : World.Between(0.01, 0.4 * Layout.Nodes));
            try
            {
                await (process.IsRunning && !IsIdle ? work(process) : Task.CompletedTask);
            }
            catch (GossipException)
            {
                // A call may fail during faults. The checks judge what has succeeded.
            }
        }
    }
}
