using Gossip.Paxos;
using Gossip.PaxosHost;

namespace Gossip.World;

/// <summary>
/// Three voters and perhaps a further member, with a key, disks and default timings. Each holds a lock. A failed call or a lost lock is a violation.
/// </summary>
internal sealed class NetworkCluster(NodeWorld world)
{
    private const int Parcel = 200;

    private readonly List<GossipLock> _locks = [];
    private string _key = "";
    private ulong _names;

    public List<NodeProcess> Members { get; } = [];

    /// <summary>The longest time that one of the small calls has taken.</summary>
    public TimeSpan Slowest { get; private set; }

    public long Elections => Members.Sum(static member => StoreOf(member).Elections);

    public NodeProcess Coordinator =>
        Members.Where(static member => StoreOf(member).Engine.IsLeading).MaxBy(static member => StoreOf(member).Engine.Proposer.ChosenBallot)!;

    /// <summary>The voters of the lock store, from the coordinator on.</summary>
    public List<NodeProcess> Voters
    {
        get
        {
            var coordinator = Coordinator;
            var voters = StoreOf(coordinator).Voters!.Acceptors.Select(voter => Members.Single(member => member.Node.Id == voter.Node)).ToList();
            return [.. voters.Concat(voters).SkipWhile(voter => voter != coordinator).Take(voters.Count)];
        }
    }

    /// <summary>Finds the member that has decided the latest round, if it still leads. A replaced coordinator may not know that it is.</summary>
    public NodeProcess? FindNewestCoordinator()
    {
        var newest = Members.MaxBy(static member => (StoreOf(member).Engine.Proposer.Chosen?.Position.Revision, StoreOf(member).Engine.Proposer.ChosenBallot))!;
        return StoreOf(newest).Engine.IsLeading ? newest : null;
    }

    public bool HoldsLock(NodeProcess member) => _locks[Members.IndexOf(member)].IsHeld;

    public async Task StartAsync(int count, int leaseSeconds = 10)
    {
        _key = Convert.ToBase64String(CreateBytes(32));
        foreach (var machine in Enumerable.Range(1, count))
        {
            var member = new NodeProcess(world, machine, world.CreateDisk(), options =>
            {
                options.Table = new TableOptions { Founding = TableFounding.Seeds, LeaseTime = TimeSpan.FromSeconds(leaseSeconds) };
                AddKeyAndSeeds(options);
            });
            member.Node.Messages.HandleInline(Parcel, static (_, _) => { });
            Members.Add(member);
        }

        await world.PassAsync(10);
        foreach (var member in Members)
        {
            _locks.Add(await member.Node.Locks.AcquireAsync($"{member}"));
        }
    }

    public NodeProcess AddClient(int machine) => new(world, machine, null, options =>
    {
        options.Client = true;
        options.Table = new TableOptions();
        AddKeyAndSeeds(options);
    });

    /// <summary>Each member makes each kind of small call about four times a second, until the run ends.</summary>
    public void StartSmallCalls()
    {
        foreach (var (index, member) in Members.Index())
        {
            var next = Members[(index + 1) % Members.Count];
            world.Watch(RepeatAsync($"a write of {member}", () => WriteAsync(member, 100)));
            world.Watch(RepeatAsync($"a read of {member}", () => member.Node.Store.GetAsync($"{member}/100/0")));
            world.Watch(RepeatAsync($"a table read of {member}", () => member.Node.Table.ReadAllAsync()));
            world.Watch(RepeatAsync($"a lock of {member}", () => LockAsync(member)));
            world.Watch(RepeatAsync($"a message of {member}", () => SendAsync(member, next, 100)));
        }
    }

    public async Task FillAsync(int count, int size)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(50))
        {
            await Task.WhenAll(numbers.Select(number => Members[0].Node.Store.SetAsync($"data/{number:D40}", MessagePayload.FromBytes(CreateBytes(size)))));
        }
    }

    public Task WriteAsync(NodeProcess member, int size) =>
        member.Node.Store.SetAsync($"{member}/{size}/{++_names % 8}", MessagePayload.FromBytes(CreateBytes(size)));

    public async Task SendAsync(NodeProcess from, NodeProcess to, int size)
    {
        var options = new SendOptions { Timeout = TimeSpan.FromSeconds(30) }; // as on a silo
        var result = await from.Node.Messages.SendAsync(Target.Node(to.Node.Id), Parcel, MessagePayload.FromBytes(CreateBytes(size)), options);
        result.EnsureHandled();
    }

    /// <summary>Takes the machines of the coordinator and of the voters after it away, without closing a connection.</summary>
    public void LoseVoters(int count)
    {
        foreach (var lost in Voters.Take(count))
        {
            lost.Time.Pause();
            world.Network.Retire(lost.Machine);
            _locks.RemoveAt(Members.IndexOf(lost));
            Members.Remove(lost);
        }
    }

    /// <summary>Asks a voter to take over, as a client does that gets no answer.</summary>
    public void ForceTakeover()
    {
        var member = world.Pick(
            Members.FindAll(static member => StoreOf(member).Engine is { IsVoter: true, IsLeading: false }) is [_, ..] others ? others : Members);
        world.Note($"{member} takes over");
        var client = new NodeInstance(new NodeId(world.Random.NextUInt64()), 1);
        var proposal =
            new Proposal(
                new Change(new ChangeId(client, 1), 1, default), TimeSpan.FromSeconds(5), TakeOver: true, Position.None, ReadQueries: ReadQueries.None);
        StoreOf(member).Pump.Post((engine, now) => engine.OnProposal(now, proposal));
    }

    /// <summary>Makes a call again and again for some seconds. Returns the number of calls.</summary>
    public async Task<int> FloodAsync(string name, int callers, double seconds, Func<Task> call)
    {
        var end = world.Time.Now + TimeSpan.FromSeconds(seconds);
        var count = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (world.Time.Now < end)
            {
                await CheckAsync(name, call);
                count++;
            }
        }));
        return count;
    }

    private static RegisterHost StoreOf(NodeProcess member) => member.Node.CoordinationOrNull!.Host!.Register;

    private void AddKeyAndSeeds(GossipOptions options)
    {
        options.EncryptionKeys.Add(_key);
        foreach (var seed in Enumerable.Range(1, 3))
        {
            options.Seeds.Add($"{world.Network.AddressOf(seed)}");
        }
    }

    private async Task LockAsync(NodeProcess member)
    {
        var held = await member.Node.Locks.AcquireAsync($"job/{++_names}");
        await held.DisposeAsync();
    }

    private async Task RepeatAsync(string name, Func<Task> call)
    {
        while (!world.IsOver)
        {
            var began = world.Time.Now;
            await CheckAsync(name, call);
            Slowest = new[] { Slowest, world.Time.Now - began }.Max();
            await world.PassAsync(world.Between(0.1, 0.3));
        }
    }

    private async Task CheckAsync(string name, Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (GossipException e)
        {
            throw new ViolationException("calls-succeed", $"{name} failed ({world.Result}): {e.Message}");
        }

        if (_locks.Find(static held => !held.IsHeld) is { } lost)
        {
            throw new ViolationException("locks-stay", $"{lost.Name} has lost its lock ({world.Result})");
        }
    }

    private byte[] CreateBytes(int size)
    {
        var bytes = new byte[size];
        new Random(world.Random.Next(int.MaxValue)).NextBytes(bytes);
        return bytes;
    }
}
