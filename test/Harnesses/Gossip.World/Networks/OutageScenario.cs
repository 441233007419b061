namespace Gossip.World;

/// <summary>
/// An accident strikes some machines, while each member holds a lock and begins four calls of each kind a second, without waiting for their answers.
/// The healthy members keep their locks, and a follower's trouble does not replace a working coordinator.
/// </summary>
internal sealed class OutageScenario(NodeWorld world)
{
    /// <summary>The time after an accident in which connections back off and members return.</summary>
    private const double AftermathSeconds = 12;

    private static readonly LinkQuality Good = new(RoundTripMs: 2, Mbit: 1000);

    private readonly NetworkCluster _cluster = new(world);

    /// <summary>Drawn first, so that a seed has the same outages in each version of the library.</summary>
    private readonly (double Down, double Up)[] _pulses = [.. Enumerable.Range(0, 6).Select(_ => (world.Random.NextDouble(), world.Random.NextDouble()))];
    private readonly HashSet<NodeProcess> _struck = [];
    private readonly SortedDictionary<string, int> _failures = new(StringComparer.Ordinal);
    private NodeProcess? _coordinator;
    private int _changes;
    private TimeSpan _slowestCall;

    private enum Machines
    {
        Quick,

        /// <summary>A process runs for a third of the time.</summary>
        Slow,

        /// <summary>A process runs for an eighth of the time.</summary>
        Starved,
    }

    public static IReadOnlyDictionary<string, Accident> Accidents { get; } = new Dictionary<string, Accident>
    {
        ["flap"] = new(static scenario => scenario.FlapAsync(reportsNoRoute: false), MaxChanges: 0),
        ["unplug"] = new(static scenario => scenario.FlapAsync(reportsNoRoute: true), MaxChanges: 0),
        ["deaf"] = new(static scenario => scenario.DeafenAsync(), MaxChanges: 0),

        // A follower that hears another voter, but for seconds not the coordinator, cannot tell that from a cut link.
        ["grey"] = new(static scenario => scenario.LosePacketsAsync(), MaxChanges: 4),
        ["partial"] = new(static scenario => scenario.CutOneLinkAsync(), MaxChanges: 3),
        ["zone"] = new(static scenario => scenario.CutZoneAsync(), MaxChanges: 3, Members: 9),

        // The connections of the coordinator may be the last to resume.
        ["bursts"] = new(static scenario => scenario.LoseAllPacketsAsync(), MaxChanges: 6),
    };

    public Task PlayAsync() => PlayAsync(Accidents.Keys.ElementAt((int)(world.Seed % (ulong)Accidents.Count)));

    public async Task PlayAsync(string name)
    {
        var accident = Accidents[name];
        world.Network.Quality = Good;
        world.Network.BacksOff = true;
        var machines = world.Pick(Machines.Quick, Machines.Slow, Machines.Starved);
        await _cluster.StartAsync(accident.Members);
        _cluster.Members.ForEach(member => world.Watch(KeepCallingAsync(member)));
        await world.PassAsync(world.Between(2, 5));
        _coordinator = _cluster.Coordinator;
        world.Happened += CountChange;
        var paths = new RenewalPaths(world, _cluster);
        _cluster.Members.ForEach(member => world.Watch(KeepPausingAsync(member, machines)));

        await accident.Strike(this);
        await world.PassAsync(AftermathSeconds);

        world.Result = $"{name} on {machines} machines: {_changes} changes of coordinator, "
            + $"healthy members waited up to {_slowestCall.TotalSeconds:F1} s"
            + string.Concat(_failures.Select(static calls => $", {calls.Value} {calls.Key} failed"));

        // The rounds of a slow coordinator are a reason of their own to replace it, and a starved one is silent for longer than a timeout.
        var allowed = machines switch
        {
            Machines.Quick => accident.MaxChanges,
            Machines.Slow => accident.MaxChanges + 2,
            _ => int.MaxValue,
        };
        if (_changes > allowed)
        {
            throw new ViolationException("coordinator-stays", world.Result);
        }

        paths.DemandLocks(_cluster.Members.Except(_struck));
    }

    private Task FlapAsync(bool reportsNoRoute)
    {
        world.Network.ReportsNoRoute = reportsNoRoute;
        var follower = StrikeFollower();
        return PulseAsync([.. LinksOf([follower])], down: (2, 4), up: (1, 3));
    }

    private Task DeafenAsync()
    {
        var follower = StrikeFollower();
        return CutAsync([.. LinksOf([follower]).Where(link => link.To == follower.Machine)], seconds: 15);
    }

    private async Task LosePacketsAsync()
    {
        world.Network.OwnLinks[StrikeFollower().Machine] = Good with { Loss = 0.3 };
        await world.PassAsync(25);
        world.Network.OwnLinks.Clear();
    }

    /// <summary>Both ends count as healthy, because the third voter reaches them.</summary>
    private Task CutOneLinkAsync()
    {
        var follower = world.Pick(_cluster.Voters[1..]);
        return CutAsync([(_coordinator!.Machine, follower.Machine), (follower.Machine, _coordinator.Machine)], seconds: 25);
    }

    /// <summary>Cuts off the coordinator, a second one of five voters, and a further member.</summary>
    private Task CutZoneAsync()
    {
        var voters = _cluster.Voters;
        _struck.UnionWith([voters[0], world.Pick(voters[1..]), _cluster.Members.Except(voters).First()]);
        return CutAsync([.. LinksOf([.. _struck])], seconds: 20);
    }

    private Task LoseAllPacketsAsync() =>
        PulseAsync([.. _cluster.Members.SelectMany(member => LinksOf([member])).Distinct()], down: (0.5, 3), up: (2, 5));

    private NodeProcess StrikeFollower()
    {
        var follower = world.Pick(_cluster.Voters[1..]);
        _struck.Add(follower);
        return follower;
    }

    private IEnumerable<(int From, int To)> LinksOf(List<NodeProcess> part) =>
        from inside in part
        from outside in _cluster.Members.Except(part)
        from link in new[] { (inside.Machine, outside.Machine), (outside.Machine, inside.Machine) }
        select link;

    private async Task PulseAsync(List<(int From, int To)> links, (double Least, double Most) down, (double Least, double Most) up)
    {
        foreach (var (downShare, upShare) in _pulses)
        {
            await CutAsync(links, double.Lerp(down.Least, down.Most, downShare));
            await world.PassAsync(double.Lerp(up.Least, up.Most, upShare));
        }
    }

    private async Task CutAsync(List<(int From, int To)> links, double seconds)
    {
        world.Note($"these links are cut: {string.Join(' ', links)}");
        links.ForEach(link => world.Network.Cut(link.From, link.To));
        await world.PassAsync(seconds);
        world.Note("the links work again");
        world.Network.Heal();
    }

    /// <summary>Lets a process wait for a processor, as on a machine with far too much work.</summary>
    private async Task KeepPausingAsync(NodeProcess member, Machines machines)
    {
        while (machines != Machines.Quick && !world.IsOver)
        {
            member.Time.Pause();
            await world.PassAsync(machines == Machines.Slow ? world.Between(0.02, 0.14) : world.Between(0.05, 0.5));
            member.Time.Resume();
            await world.PassAsync(world.Between(0.02, 0.06));
        }
    }

    private async Task KeepCallingAsync(NodeProcess member)
    {
        while (!world.IsOver)
        {
            await world.PassAsync(world.Between(0.2, 0.3));
            await member.Time.Running;
            world.Watch(CallAsync(member, "writes", () => _cluster.WriteAsync(member, size: 100)));
            world.Watch(CallAsync(member, "reads", () => member.Node.Store.GetAsync("anything")));
            world.Watch(CallAsync(member, "table reads", () => member.Node.Table.ReadAllAsync()));
        }
    }

    private async Task CallAsync(NodeProcess member, string kind, Func<Task> call)
    {
        var began = world.Time.Now;
        try
        {
            await call();
        }
        catch (GossipException)
        {
            var calls = $"{kind} of {(_struck.Contains(member) ? "struck" : "healthy")} members";
            _failures[calls] = _failures.GetValueOrDefault(calls) + 1;
        }

        if (!_struck.Contains(member))
        {
            _slowestCall = new[] { _slowestCall, world.Time.Now - began }.Max();
        }
    }

    private void CountChange()
    {
        if (_cluster.FindNewestCoordinator() is { } newest && newest != _coordinator)
        {
            world.Note($"{newest} is the coordinator");
            _coordinator = newest;
            _changes++;
        }
    }

    /// <summary>What happens, how often the coordinator may change because of it, and the size of the cluster.</summary>
    internal sealed record Accident(Func<OutageScenario, Task> Strike, int MaxChanges, int Members = 3);
}
