using System.Collections.Concurrent;

namespace Gossip.Twins.Tests;

/// <summary>The round trip between two machines, the packet loss in each direction, and what each silo can send.</summary>
internal sealed record LinkQuality(int RoundTripMs = 0, int LossPercent = 0, int Mbit = 1000);

/// <summary>Leads all packets between the machines of a network through this process, which delays and drops them. Not every kernel has netem.</summary>
internal sealed class SlowLinks(RoutedNetwork network, FileStream device) : IAsyncDisposable
{
    private const int RoutingTable = 7;

    private readonly BlockingCollection<(TimeSpan Due, byte[] Bytes)> _packets = [];
    private volatile LinkQuality _quality = new();
    private long _bytes;
    private Task _relay = Task.CompletedTask;

    /// <summary>Gets the bytes that have passed since the last call.</summary>
    public long TakeBytes() => Interlocked.Exchange(ref _bytes, 0);

    /// <summary>Gets the most by which this process has delivered a packet too late.</summary>
    public TimeSpan WorstLag { get; private set; }

    public static async Task<SlowLinks> InsertAsync(RoutedNetwork network)
    {
        var links = new SlowLinks(network, await TunDevice.CreateAsync(network.Router.Namespace));
        links._relay = Task.WhenAll(StartThread(links.Read), StartThread(links.Deliver));

        // A packet takes the usual routes only when it is the router's own, or has come back from this process.
        await network.Router.RunScriptAsync($"""
            echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter
            ip link set {TunDevice.Name} txqueuelen 10000 up
            ip route add default dev {TunDevice.Name} table {RoutingTable}
            ip rule add priority 1 iif lo lookup main
            ip rule add priority 2 iif {TunDevice.Name} lookup main
            ip rule add priority 3 lookup {RoutingTable}
            """);
        return links;
    }

    public async Task SetAsync(LinkQuality quality, IEnumerable<Machine> silos)
    {
        _quality = quality;
        foreach (var machine in silos)
        {
            await machine.RunScriptAsync($"tc qdisc replace dev eth0 root tbf rate {quality.Mbit}mbit burst 32kb latency 20ms");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await network.Router.RunScriptAsync($"ip rule delete priority 3; ip link delete {TunDevice.Name}");
        await _relay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the threads end with an error, because their device is gone
        await device.DisposeAsync();
        _packets.Dispose();
    }

    private static Task StartThread(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Read()
    {
        var buffer = new byte[ushort.MaxValue];
        try
        {
            while (device.Read(buffer) is > 0 and var length)
            {
                if (Random.Shared.Next(100) >= _quality.LossPercent)
                {
                    _packets.Add((Protocol.Now + TimeSpan.FromMilliseconds(_quality.RoundTripMs / 2.0), buffer[..length]));
                }
            }
        }
        finally
        {
            _packets.CompleteAdding();
        }
    }

    private void Deliver()
    {
        foreach (var (due, bytes) in _packets.GetConsumingEnumerable())
        {
            // A sleep of zero would yield the processor for each packet, and a busy machine would then delay them by seconds.
            if (due - Protocol.Now >= TimeSpan.FromMilliseconds(1))
            {
                Protocol.SleepUntil(due);
            }

            device.Write(bytes);
            Interlocked.Add(ref _bytes, bytes.Length);
            WorstLag = Protocol.Now - due > WorstLag ? Protocol.Now - due : WorstLag;
        }
    }
}
