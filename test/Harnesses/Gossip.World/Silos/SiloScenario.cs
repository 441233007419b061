namespace Gossip.World;

/// <summary>
/// Silos and a client that send by tag through rollouts, hiccups that Orleans outlasts, and crashes. Each node's copy of Orleans' table is late.
/// </summary>
internal sealed class SiloScenario(NodeWorld world, string? bug)
{
    /// <summary>Bugs to inject: nodes that get no membership from Orleans, and silos that begin to serve without a notice.</summary>
    public static readonly string[] Bugs = ["no-membership", "no-notice"];

    private const int Events = 6;

    /// <summary>The seconds after a harm in which connections and views recover.</summary>
    private const double Recovery = 12;

    private readonly List<PlayedSilo> _all = [];
    private readonly Faults _faults = new(world);
    private int[] _cutOff = [];

    private SiloUsers Users => field ??= new(world, _all);

    private List<PlayedSilo> Serving => _all.FindAll(static silo => silo.IsServing);

    public async Task PlayAsync()
    {
        world.Network.BacksOff = world.Pick(false, true);
        for (var count = 2 + world.Random.Next(3); count > 0; count--)
        {
            await StartSiloAsync();
        }

        var client = await StartAsync(isClient: true, seeds: Enumerable.Range(1, _all.Count + 1 + Events).Except([_all.Count + 1]));
        world.Watch(Users.RunAsync(client));
        for (var i = 0; i < Events; i++)
        {
            await world.PassAsync(world.Between(0.5, 3));
            await world.Pick<Func<PlayedSilo, Task>>(ReplaceAsync, ReplaceAsync, PauseAsync, CutAsync, _ => CutAsync(null), CrashAsync)(world.Pick(Serving));
        }

        _all.ForEach(static silo => silo.IsAskedToStop = true);
        world.Result = await world.UntilAsync(30, () => Users.Open == 0)
            ? $"{Users.Count} calls"
            : throw new ViolationException("progress", "a call does not end");
    }

    /// <summary>A client knows a new silo only by gossip, which then declares that silo dead in a partition.</summary>
    public async Task IsolateUnlistedSiloAsync()
    {
        await StartSiloAsync();
        await StartSiloAsync();
        var client = await StartAsync(isClient: true, seeds: [1, 2]);
        _cutOff = [client.Process.Machine];
        await StartSiloAsync();
        await world.PassAsync(3);

        var newest = _all[^1];
        Users.Harm(newest, 14 + Recovery);
        var partition = _faults.CutAsync([newest.Process.Machine], [1, 2, 3], 14);
        await world.PassAsync(10);
        world.Watch(Users.RunAsync(client));
        await partition;
    }

    /// <summary>New silos give their notices between two polls of the clients. The clients must answer at once, and know the new silo's tag.</summary>
    public async Task StartBesideClientsAsync()
    {
        await StartSiloAsync();
        await StartSiloAsync();
        List<PlayedSilo> clients = [];
        for (var round = 0; round < 4; round++)
        {
            clients.Add(await StartAsync(isClient: true, seeds: [1, 2]));
            await world.PassAsync(world.Between(2, 3));
            var silo = await StartAsync(isClient: false, seeds: [1, 2]);
            var began = world.Time.Now;
            await silo.Node.Messages.HostLink.BeginServingAsync(CancellationToken.None);
            if (world.Time.Now - began > TimeSpan.FromSeconds(0.1))
            {
                throw new ViolationException("prompt", $"clients hold up the start of {silo} for {world.Time.Now - began}");
            }

            if (clients.Find(client => client.Node.View.Find(silo.Node.Id)?.HasTag(PlayedSilo.Tag) != true) is { } unaware)
            {
                throw new ViolationException("succeeded", $"{unaware} has answered the notice of {silo} without knowing its tag");
            }
        }
    }

    /// <summary>Orleans and gossip have both declared a silo dead, but a client's copy of Orleans' table still lists it.</summary>
    public async Task SendWithLateCopyAsync()
    {
        await StartSiloAsync();
        await StartSiloAsync();
        await StartSiloAsync();
        var client = await StartAsync(isClient: true, seeds: [1, 2]);
        await world.PassAsync(3);
        var crashed = _all[2];
        var id = crashed.Node.Id;
        _cutOff = [client.Process.Machine];
        Users.Harm(crashed, Recovery, isCrash: true);
        _faults.Crash(crashed.Process);
        crashed.State = MessageHostState.Dead;
        await world.PassAsync(Recovery + 1);
        if (client.Node.View.Find(id) is not { State: MemberState.Dead })
        {
            throw new ViolationException("progress", $"{client} has not heard of the crash");
        }

        world.Watch(Users.RunAsync(client));
        await world.PassAsync(0.4); // with the copy's period, this stays below the limit of the rule "prompt"
        _cutOff = [];
        await world.PassAsync(5);
    }

    private async Task<PlayedSilo> StartAsync(bool isClient, IEnumerable<int> seeds)
    {
        var silo = new PlayedSilo(world, _all.Count + 1, isClient, seeds);
        _all.Add(silo);
        world.Note($"{silo} starts");
        Users.Handle(silo);
        _ = await world.UntilAsync(60, () => silo.Process.IsRunning) ? 0 : throw new ViolationException("progress", $"{silo} does not start");
        world.Watch(FollowAsync(silo));
        return silo;
    }

    private async Task StartSiloAsync()
    {
        var silo = await StartAsync(isClient: false, Serving.Select(static other => other.Process.Machine));
        await world.PassAsync(world.Pick(0, 0.3, 8)); // a warm-up
        await Users.SubscribeAsync(silo);
        await (bug == "no-notice" ? Task.CompletedTask : silo.Node.Messages.HostLink.BeginServingAsync(CancellationToken.None));
        world.Note($"{silo} is active");
        silo.State = MessageHostState.Active;
        await world.PassAsync(world.Between(0, 0.2));
        silo.Open();
        await silo.Node.UpdateAsync(static update => update.Delete(IMessageHost.PausedKey));
        world.Watch(Users.RunAsync(silo));
    }

    private async Task FollowAsync(PlayedSilo node)
    {
        for (; !node.Process.IsEnding && bug != "no-membership"; await node.Process.PassAsync(node.IsClient ? 2 : 0.5))
        {
            if (!_cutOff.Contains(node.Process.Machine))
            {
                node.Node.Messages.HostLink.Follow(_all.Where(static silo => !silo.IsClient).ToDictionary(static silo => $"{silo}", static silo => silo.State));
            }
        }
    }

    private async Task ReplaceAsync(PlayedSilo old)
    {
        var starting = StartSiloAsync();
        await world.Pick(starting, world.PassAsync(world.Between(0, 1)));
        world.Note($"{old} stops");
        old.IsAskedToStop = true;
        await old.Node.UpdateAsync(static update => update.Set(IMessageHost.PausedKey, "stopping"));
        await old.Node.Messages.HostLink.EndServingAsync(CancellationToken.None);
        old.Close();
        old.State = MessageHostState.Stopping;
        await world.PassAsync(world.Pick(0.05, 5)); // its grains deactivate
        old.State = MessageHostState.Dead;
        await Task.WhenAll(old.Process.StopAsync(), starting);
    }

    private async Task PauseAsync(PlayedSilo silo)
    {
        var seconds = world.Between(1, 20);
        Users.Harm(silo, seconds + Recovery);
        await _faults.PauseAsync(silo.Process, seconds);
        await world.PassAsync(Recovery);
    }

    /// <summary>Cuts off a silo, or with null each node.</summary>
    private async Task CutAsync(PlayedSilo? silo)
    {
        var (seconds, machines) = (world.Between(1, 14), _all.ConvertAll(static each => each.Process.Machine));
        Users.Harm(silo, seconds + Recovery);
        _cutOff = silo is null ? [.. machines] : [silo.Process.Machine];
        await _faults.CutAsync(_cutOff, [.. machines], seconds);
        _cutOff = [];
        await world.PassAsync(Recovery);
    }

    private async Task CrashAsync(PlayedSilo silo)
    {
        var untilDead = world.Pick(1, 15, 35);
        Users.Harm(silo, untilDead + Recovery, isCrash: true);
        _faults.Crash(silo.Process);
        await world.PassAsync(untilDead);
        silo.State = MessageHostState.Dead;
        await world.PassAsync(Recovery);
        await StartSiloAsync();
    }
}
