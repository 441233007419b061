namespace Gossip.World;

/// <summary>
/// Locks, writes and messages on a network that is lossy or slow for a while, but can carry their load. No call may fail, no lock may be lost, and the traffic
/// must stay in proportion.
/// </summary>
internal sealed class NetworkScenario(NodeWorld world)
{
    /// <summary>Longer than a lease.</summary>
    private const double FloodSeconds = 12;

    private static readonly LinkQuality Good = new(RoundTripMs: 1, Mbit: 1000);

    private readonly NetworkCluster _cluster = new(world);

    /// <summary>Each incident returns the bytes that it may send, beside those of the small calls.</summary>
    public static IReadOnlyDictionary<string, Func<NetworkScenario, Task<long>>> Incidents { get; } = new Dictionary<string, Func<NetworkScenario, Task<long>>>
    {
        ["loss"] = static scenario => scenario.LosePacketsAsync(forcesTakeovers: false),
        ["takeovers"] = static scenario => scenario.LosePacketsAsync(forcesTakeovers: true),
        ["large-writes"] = static scenario => scenario.WriteLargeValuesAsync(),
        ["large-reads"] = static scenario => scenario.ListLargeValuesAsync(),
        ["large-messages"] = static scenario => scenario.SendLargeMessagesAsync(),
    };

    public Task PlayAsync() => PlayAsync(Incidents.Keys.ElementAt((int)(world.Seed % (ulong)Incidents.Count)));

    public async Task PlayAsync(string incident)
    {
        world.Network.Quality = Good;
        await _cluster.StartAsync(incident == "large-reads" ? 4 : world.Pick(3, 4));
        var entries = world.Pick(0, 5000, 5000);
        await _cluster.FillAsync(entries, size: 100);
        var isLarge = world.Pick(false, true);
        await _cluster.WriteAsync(_cluster.Members[0], isLarge ? 70_000 : 100);
        world.Result = $"{incident}, {_cluster.Members.Count} members, {entries} entries in a {(isLarge ? "large" : "small")} store";
        _cluster.StartSmallCalls();
        var usualRate = await MeasureRateAsync();

        var began = world.Time.Now;
        var sentBefore = world.Network.BytesSent;
        var allowed = await Incidents[incident](this);
        allowed += (long)(2 * usualRate * (world.Time.Now - began).TotalSeconds);
        var sent = world.Network.BytesSent - sentBefore;
        world.Result += $", {sent / 1000} of {allowed / 1000} KB, {_cluster.Elections} elections, slowest call {_cluster.Slowest.TotalSeconds:F1} s";
        if (sent > allowed)
        {
            throw new ViolationException("traffic", world.Result);
        }

        world.Network.Quality = Good;
        await world.PassAsync(10);
        var elections = _cluster.Elections;
        var rate = await MeasureRateAsync();
        if (rate > 1.5 * usualRate || _cluster.Elections > elections)
        {
            throw new ViolationException(
                "settles",
                $"{rate:F0} B/s in place of {usualRate:F0}, and {_cluster.Elections - elections} elections ({world.Result})");
        }
    }

    private async Task<long> LosePacketsAsync(bool forcesTakeovers)
    {
        var (roundTrip, loss) = world.Pick((2, 0.05), (30, 0.05), (100, 0.01), (100, 0.05), (2, 0.1));
        Degrade(new LinkQuality(roundTrip, Mbit: 1000, loss));
        for (var i = 0; i < 3; i++)
        {
            await world.PassAsync(4);
            if (forcesTakeovers)
            {
                _cluster.ForceTakeover();
            }

            await world.PassAsync(4);
        }

        return 0;
    }

    /// <summary>A value goes to the coordinator, and to two further voters. Twice those bytes are allowed.</summary>
    private async Task<long> WriteLargeValuesAsync()
    {
        var (roundTrip, mbit, size, callers) = world.Pick((2, 50, 1_000_000, 1), (2, 20, 500_000, 1), (2, 10, 2000, 200), (100, 100, 500_000, 1));
        var writer = world.Pick(_cluster.Members);
        world.Result += $", {callers} x {size} B from {writer}";
        Degrade(new LinkQuality(roundTrip, mbit));
        return 6L * size * await _cluster.FloodAsync("a large write", callers, FloodSeconds, () => _cluster.WriteAsync(writer, size));
    }

    private async Task<long> ListLargeValuesAsync()
    {
        const int Size = 60_000;
        const int Count = 8;
        var reader = _cluster.Members.Single(static member => !member.Node.CoordinationOrNull!.Host!.Register.Engine.IsVoter);
        await Task.WhenAll(Enumerable.Range(0, Count).Select(_ => _cluster.WriteAsync(reader, Size)));
        Degrade(world.Pick(new LinkQuality(2, 10), new LinkQuality(100, 20), new LinkQuality(30, 5)));
        var lists = await _cluster.FloodAsync("a large list", callers: 1, FloodSeconds, () => reader.Node.Store.ListAsync($"{reader}/{Size}/"));
        return Size * Count * (3L + (lists * 3 / 2));
    }

    private async Task<long> SendLargeMessagesAsync()
    {
        const int Size = 1_000_000;
        var (mbit, callers) = world.Pick((20, 8), (10, 4));
        var sender = world.Pick(_cluster.Members);
        world.Result += $", from {sender}";
        Degrade(new LinkQuality(RoundTripMs: 2, mbit));
        var receivers = _cluster.Members.Where(member => member != sender).Take(2);
        var counts = await Task.WhenAll(
            receivers.Select(to => _cluster.FloodAsync("a large message", callers, FloodSeconds, () => _cluster.SendAsync(sender, to, Size))));
        return Size * counts.Sum() * 3L / 2;
    }

    private void Degrade(LinkQuality link)
    {
        world.Note($"the network has {link}");
        world.Result += $", {link}";
        world.Network.Quality = link;
    }

    /// <summary>Measures the bytes that all machines send in a second.</summary>
    private async Task<double> MeasureRateAsync()
    {
        const double Seconds = 3;
        var before = world.Network.BytesSent;
        await world.PassAsync(Seconds);
        return (world.Network.BytesSent - before) / Seconds;
    }
}
