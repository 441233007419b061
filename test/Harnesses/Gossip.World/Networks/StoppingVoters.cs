namespace Gossip.World;

/// <summary>The only voter stops, and finishes its work under a lock while another node takes its vote.</summary>
internal static class StoppingVoters
{
    /// <summary>A write may wait for the new epoch to open, be redirected, and wait for both phases of Paxos.</summary>
    private const int MaxRoundTrips = 6;

    public static Task FinishWorkAsync(NodeWorld world) => FinishWorkAsync(world, world.Pick(20, 100, 200, 300), pauses: [0.001, 0.01, 0.1]);

    /// <summary>Finds a write that waits for its retry timer. On a slow link, that timer is shorter than the allowed round trips.</summary>
    /// <remarks>With shorter pauses, few runs have a write that must be sent again.</remarks>
    public static Task FinishWorkOnFastLinkAsync(NodeWorld world) => FinishWorkAsync(world, roundTripMs: 20, pauses: [0.1]);

    private static async Task FinishWorkAsync(NodeWorld world, int roundTripMs, double[] pauses)
    {
        var link = new LinkQuality(roundTripMs, Mbit: 1000);
        world.Network.Quality = link;
        var voter = new NodeProcess(world, 1, null, static options =>
        {
            options.Table = new TableOptions { AcceptLoss = true, Founding = TableFounding.Single };
            options.AllowPlaintext = true;
            options.StopTimeout = TimeSpan.FromMinutes(5);
        });
        await world.PassAsync(1);
        await voter.Node.Store.IncrementAsync("count");
        var heir = new NodeProcess(world, 2, null, options =>
        {
            options.Table = new TableOptions { AcceptLoss = true, Founding = TableFounding.Never };
            options.AllowPlaintext = true;
            options.Seeds.Add($"{world.Network.AddressOf(voter.Machine)}");
        });
        await world.PassAsync(3);
        await heir.Node.Store.IncrementAsync("count");
        var held = await voter.Node.Locks.AcquireAsync("work");
        await world.PassAsync(world.Between(0, 4));

        var stop = voter.Node.StopAsync();
        var slowest = await KeepWritingAsync(world, voter, world.Pick(pauses));
        await held.DisposeAsync();
        await stop;
        if (slowest > MaxRoundTrips * link.RoundTrip)
        {
            throw new ViolationException("delay", $"a write of the stopping voter takes {slowest.TotalSeconds:F2} s ({link})");
        }
    }

    private static async Task<TimeSpan> KeepWritingAsync(NodeWorld world, NodeProcess writer, double pause)
    {
        var end = world.Time.Now + TimeSpan.FromSeconds(3);
        List<TimeSpan> durations = [];
        while (world.Time.Now < end)
        {
            var began = world.Time.Now;
            await writer.Node.Store.IncrementAsync("count");
            durations.Add(world.Time.Now - began);
            await world.PassAsync(pause);
        }

        return durations.Max();
    }
}
