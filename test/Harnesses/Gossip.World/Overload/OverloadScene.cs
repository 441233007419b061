using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>The nodes of the <see cref="OverloadScenario"/>, which have little memory.</summary>
internal sealed class OverloadScene(NodeWorld world)
{
    public const int Bound = 8 << 20;
    public const int ProcessMemory = 256 << 20;
    public const double Timeout = 29;
    public const double AtOnce = 2;

    /// <summary>The seconds after a pause in which connections and views recover.</summary>
    public const double Recovery = 12;

    public NodeWorld World => world;

    public List<PlayedSilo> All { get; } = [];

    public List<PlayedSilo> Silos => All.FindAll(static node => !node.IsClient);

    public PlayedSilo Client => All[^1];

    public OverloadUsers Users { get; } = new(world);

    public Faults Faults { get; } = new(world);

    public static void Demand(string rule, IEnumerable<Call> calls, Func<Call, bool> isRight)
    {
        if (calls.FirstOrDefault(call => !isRight(call)) is { } wrong)
        {
            throw new ViolationException(rule, $"{wrong}");
        }
    }

    public static void Demand(string rule, bool isRight, string fault)
    {
        if (!isRight)
        {
            throw new ViolationException(rule, fault);
        }
    }

    public async Task StartAsync(Action<MessagingOptions>? bug)
    {
        for (var machine = 1; machine <= 4; machine++)
        {
            var limits = new MessagingOptions { HandlerBytes = Bound, MaxPendingBytes = Bound, ProcessMemory = ProcessMemory };
            bug?.Invoke(limits);
            var node = new PlayedSilo(world, machine, isClient: machine == 4, Enumerable.Range(1, machine - 1), limits);
            All.Add(node);
            if (!await world.UntilAsync(60, () => node.Process.IsRunning))
            {
                throw new ViolationException("progress", $"{node} does not start");
            }
        }

        foreach (var silo in Silos)
        {
            await Users.HandleAsync(silo);
            await silo.Node.Messages.HostLink.BeginServingAsync(CancellationToken.None);
            silo.Open();
            await silo.Node.UpdateAsync(update => update.Delete(IMessageHost.PausedKey).AddTag($"{silo}"));
        }

        var table = Silos.ToDictionary(static silo => $"{silo}", static _ => MessageHostState.Active);
        All.ForEach(node => node.Node.Messages.HostLink.Follow(table));
        Client.Open();
        await Users.SubscribeAsync(Client);
        await world.PassAsync(5);
    }

    /// <summary>Gets a node that handles calls of a kind. The client only subscribes.</summary>
    public PlayedSilo PickTarget(Way way) => world.Pick(way == Way.Publish ? All : Silos);
}
